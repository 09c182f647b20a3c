// The checklist: what needs doing while no job is affected, one line for each kind.

import { unmutedConflicts } from "./conflicts.js";
import { h } from "./dom.js";
import { badge, card, clusterLink, empty, external, fold, heading, poolPath, quiet, sign, withCode, withCommands } from "./parts.js";
import { when } from "./time.js";
import { SEVERITY, capital, term } from "./words.js";

const PREVIEWED = 4;
const SUBJECTS_SHOWN = 6;

export function checklist(status) {
  const items = status.overview.checklist;
  return [
    heading("Checklist", "Problems and maintenance tasks that aren't delaying jobs, in order of priority."),
    card("To do", null, items.length ? h("ul", { class: "rows" }, items.map((item) => entry(status, item))) : empty("Nothing to do.")),
  ];
}

/** Return the first lines, for the overview. Session conflicts have a panel of their own there. */
export function checklistPreview(status) {
  const conflicts = new Set(unmutedConflicts(status).map((conflict) => conflict.code));
  const items = status.overview.checklist.filter((item) => !conflicts.has(item.code));
  if (!items.length) return null;
  return card("Checklist", h("a", { href: "/checklist" }, items.length > PREVIEWED ? `All ${status.overview.checklist.length} items` : "Details"),
    h("ul", { class: "rows compact" }, items.slice(0, PREVIEWED).map((item) =>
      h("li", { class: "row", "data-key": item.code }, sign(term(SEVERITY, item.severity)[1]),
        h("p", { class: "row-text" }, h("a", { class: "row-title", href: "/checklist" }, capital(item.summary))),
        h("p", { class: "row-aside quiet" }, when(item.since))))));
}

function entry(status, item) {
  const [label, tone] = term(SEVERITY, item.severity);
  const links = (names) => h("ul", { class: "chips" }, names.map((name) => h("li", {}, subjectLink(status, name), Object.hasOwn(item.muted, name) ? quiet(" (muted)") : null)));
  const rest = item.subjects.slice(SUBJECTS_SHOWN);
  return h("li", { class: "row", "data-key": item.code }, sign(tone),
    h("div", { class: "row-text" },
      h("h3", { class: "row-title" }, capital(item.title), item.severity === "page" ? [" ", badge([label, tone])] : null),
      h("p", { class: "quiet" }, withCode(item.detail)),
      [...new Set(Object.values(item.muted))].map((note) => h("p", {}, note)),
      item.next_step ? h("p", {}, withCommands(item.next_step)) : null,
      links(item.subjects.slice(0, SUBJECTS_SHOWN)),
      rest.length ? fold(`subjects/${item.code}`, `${rest.length} more`, () => links(rest)) : null),
    h("p", { class: "row-aside" }, quiet("Found ", when(item.since)), quiet(item.code), external(item.runbook_url, "Runbook")));
}

/** A subject is a pool, a cluster, `pool@cluster`, or something without a page. */
function subjectLink(status, name) {
  const pool = status.pools.find((item) => item.name === name || item.members.some((member) => member.name === name));
  if (pool) return h("a", { href: poolPath(pool.name) + (pool.name === name ? "" : `#member/${encodeURIComponent(name)}`) }, name);
  return status.regions.some((region) => region.clusters.some((cluster) => cluster.name === name)) ? clusterLink(name) : h("span", {}, name);
}
