// A field for the address of a job, and the daemon's answer. The page loads this only if job lookups are on.

import { h, show } from "./dom.js";
import { hints } from "./parts.js";

const field = h("input", {
  id: "job-address", type: "text", required: true, autocomplete: "off", spellcheck: "false",
  placeholder: "https://github.com/OWNER/REPOSITORY/actions/runs/…",
});
const button = h("button", { type: "submit" }, "Explain");
const form = h("form", { class: "job" }, h("label", { for: "job-address" }, "Why is my job queued?"), field, button);
const result = h("div", { id: "job-answer", role: "status" });

async function lookUp(address) {
  try {
    const response = await fetch(`/api/v1/explain?${new URLSearchParams({ job: address })}`, { cache: "no-store" });
    if (!response.ok) return h("p", { class: "tone-warn" }, `No answer: ${(await response.text()).trim()}.`);
    const answer = await response.json();
    return [h("p", { class: answer.stuck ? "tone-warn" : "tone-ok" }, answer.sentence), hints(answer.step)];
  } catch {
    return h("p", { class: "tone-warn" }, "The daemon is unreachable.");
  }
}

form.addEventListener("submit", async (event) => {
  event.preventDefault();
  show(result, h("p", { class: "quiet" }, "Asking GitHub…"));
  const address = field.value;
  const answer = await lookUp(address.trim());
  show(result, field.value === address ? answer : null);
});

document.getElementById("headline").after(h("section", { "aria-label": "Explain a job" }, form, result));
