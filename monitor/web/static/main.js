// Draws the view that the address names, and the navigation around it.

import { activity } from "./activity.js";
import { followFragment, option, route, target } from "./address.js";
import { connect, feed, redraw, silence } from "./api.js";
import { capacity } from "./capacity.js";
import { checklist } from "./checklist.js";
import { clusters } from "./clusters.js";
import { h, show } from "./dom.js";
import { incident, incidents, report } from "./incidents.js";
import { overview } from "./overview.js";
import { pool } from "./pool.js";
import { disconnected, overall } from "./summary.js";
import { tick } from "./time.js";
import { usage } from "./usage.js";

const VIEWS = { overview, pool, usage, capacity, incidents, incident, checklist, clusters, activity, switch: report };
const TABS = { overview: "Overview", usage: "Usage", capacity: "Capacity", incidents: "Incidents", checklist: "Checklist", clusters: "Clusters", activity: "Activity" };
const PARENT = { pool: "overview", incident: "incidents", switch: "activity" };
const byId = (id) => document.getElementById(id);

let arriving = true;
let announced = "";

function draw() {
  const { status } = feed;
  const { view, name } = route();
  show(byId("tabs"), tabs(status, view));
  if (status) {
    show(byId("view"), silence() === null ? null : disconnected(status, view === "overview"),
      h("div", { class: `view view-${view}`, "data-key": `${view}:${name}` }, VIEWS[view](status, name)));
    if (arriving) arrive();
  }
  showConnection();
}

function tabs(status, view) {
  const counts = { incidents: status && status.overview.incidents.length + status.overview.mitigated.length, checklist: status?.overview.checklist.length };
  return Object.entries(TABS).map(([key, label]) =>
    h("a", { href: key === "overview" ? "/" : `/${key}`, "aria-current": key === (PARENT[view] ?? view) ? "page" : null },
      label, counts[key] ? [" ", h("span", { class: `count count-${key}` }, counts[key])] : null));
}

/** Open and focus the element that the address points at. */
function arrive() {
  arriving = false;
  if (byId("filter")) byId("filter").value = option("filter");
  const found = byId(target());
  if (found?.nodeName !== "DETAILS") return;
  found.open = true;
  draw();
  found.scrollIntoView();
  found.firstElementChild.focus({ preventScroll: true });
}

function navigated() {
  followFragment();
  arriving = true;
  draw();
}

/** Follow a link to a view without loading the page again. The server renders incidents and switches, so those are loaded. */
function follow(event) {
  const link = event.target.closest("a[href^='/']");
  if (!link || !feed.status || event.button || event.ctrlKey || event.metaKey || event.shiftKey || event.altKey) return;
  const { view } = route(link.pathname);
  if (!(view in VIEWS) || view === "incident" || view === "switch") return;
  event.preventDefault();
  const elsewhere = link.pathname !== location.pathname;
  history.pushState(null, "", link.href);
  if (elsewhere) {
    scrollTo(0, 0);
    byId("view").focus({ preventScroll: true });
  }
  navigated();
}

/** Show how current the page is, also in the tab's title and icon. A page without updates must not look healthy. */
function showConnection() {
  const { status, reachable, streaming } = feed;
  const lost = !reachable || silence() !== null;
  const link = byId("link");
  link.dataset.state = lost ? "lost" : !status ? "wait" : streaming ? "live" : "poll";
  show(link, { lost: "No updates", wait: "Not live", live: "Live", poll: "Polling" }[link.dataset.state]);
  document.body.classList.toggle("stale", lost && Boolean(status));
  if (!status) return;
  link.dataset.updated = status.at;
  const { title, tone } = lost ? { title: "No updates", tone: "blind" } : overall(status);
  const { view, name } = route();
  const place = view === "overview" ? "" : `${TABS[view] ?? name} · `;
  document.title = `${place}${title} · arc-monitor`;
  const icon = document.querySelector('link[rel="icon"]');
  const wanted = `/static/mark-${{ ok: "well", busy: "well", bad: "bad" }[tone] ?? "look"}.svg`;
  if (icon.getAttribute("href") !== wanted) icon.setAttribute("href", wanted);
  if (announced && announced !== title) announce(title);
  announced = title;
}

/** Have screen readers read a text. It is removed again, as it may soon be outdated. */
function announce(text) {
  byId("news").textContent = text;
  clearTimeout(announce.timer);
  announce.timer = setTimeout(() => { byId("news").textContent = ""; }, 5000);
}

/** Copy a command. Without HTTPS there is no clipboard, so the command is selected instead. */
async function copy(button) {
  try {
    await navigator.clipboard.writeText(button.dataset.copy);
    button.textContent = "Copied";
  } catch {
    getSelection().selectAllChildren(button.previousElementSibling);
    button.textContent = "Selected";
  }
  announce(button.textContent);
}

document.addEventListener("redraw", draw);
document.addEventListener("announce", (event) => announce(event.detail));
document.addEventListener("toggle", (event) => event.target.open && redraw(), true);
document.addEventListener("click", (event) => (event.target.dataset?.copy ? copy(event.target) : follow(event)));
window.addEventListener("popstate", navigated);
window.addEventListener("resize", draw);
setInterval(() => {
  tick();
  if ((silence() !== null) !== document.body.classList.contains("stale")) draw();
  else showConnection();
}, 1000);
navigated();
connect();
