// A field for the URL of a job, and the daemon's answer.

import { redraw } from "./api.js";
import { h } from "./dom.js";
import { hints } from "./parts.js";

let answer = () => null;
let latestRequest = 0;

export function jobField() {
  return h("section", { class: "card card-body", "aria-label": "Explain a job", "data-key": "job" },
    h("form", { id: "job", class: "job" }, h("label", { for: "job-address" }, "Why is my job queued?"),
      h("input", { id: "job-address", type: "text", required: true, autocomplete: "off", spellcheck: "false", placeholder: "https://github.com/OWNER/REPOSITORY/actions/runs/…" }),
      h("button", { type: "submit", class: "button second" }, "Explain")),
    h("div", { id: "job-answer", role: "status" }, answer()));
}

/** Return a function that builds the answer, since each redraw needs new elements. */
async function lookUp(address) {
  const warning = (text) => () => h("p", { class: "tone-warn" }, text);
  try {
    const response = await fetch(`/api/v1/explain?${new URLSearchParams({ job: address })}`, { cache: "no-store" });
    if (!response.ok) return warning(`Lookup failed: ${(await response.text()).trim()}.`);
    const { stuck, sentence, step } = await response.json();
    return () => [h("p", { class: stuck ? "tone-warn" : "tone-ok" }, sentence), hints(step)];
  } catch {
    return warning("arc-monitor is unreachable.");
  }
}

document.addEventListener("submit", async (event) => {
  if (event.target.id !== "job") return;
  event.preventDefault();
  const request = ++latestRequest;
  answer = () => h("p", { class: "quiet" }, "Checking GitHub…");
  redraw();
  const found = await lookUp(document.getElementById("job-address").value.trim());
  if (request === latestRequest) answer = found;
  redraw();
});
