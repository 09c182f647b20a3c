// Session conflicts: which listener holds a scale set's session at GitHub, and which ones are refused.

import { h } from "./dom.js";
import { card, clusterLink, empty, external, facts, fold, hints, poolLink, poolPath, quiet, sign, state, withCode } from "./parts.js";
import { when } from "./time.js";
import { capital, count, listed } from "./words.js";

const ROWS = 4;
const TONES = { holds: "ok", refused: "bad", restarting: "bad", running: "warn", down: "warn", unknown: "blind" };
const LINKS = { holds: "Session", refused: "409 Conflict", unknown: "No data" };

/** Return the conflicts whose ticket is not muted. */
export function unmutedConflicts(status) {
  return (status.conflicts ?? []).filter((conflict) => !conflict.muted);
}

/** Return the conflicts in which a listener of this cluster takes part. */
export function conflictsIn(status, cluster) {
  return (status.conflicts ?? []).filter((conflict) => conflict.contenders.some((contender) => contender.cluster === cluster));
}

/** Return whether a listener was seen to be without the session. */
export function lacksSession(contender) {
  return !["holds", "unknown"].includes(contender.state);
}

function tone(contender) {
  return TONES[contender.state] ?? "warn";
}

function contenderState(contender) {
  return state([contender.text, tone(contender)]);
}

/** Return the conflicts in lists. Those in one list have the same cause, places and states, and differ in their pool. */
function grouped(conflicts) {
  const groups = new Map();
  for (const conflict of conflicts) {
    const key = JSON.stringify([conflict.code, conflict.contenders.map((contender) => [contender.place, contender.state])]);
    groups.set(key, [...(groups.get(key) ?? []), conflict]);
  }
  return [...groups.values()];
}

/** Return one line for each cause, with a link to the fix. */
export function conflictRows(conflicts) {
  const groups = grouped(conflicts);
  return [
    h("ul", { class: "rows" }, groups.slice(0, ROWS).map(conflictRow)),
    groups.length > ROWS ? empty(h("a", { href: "/?look=1" }, `${count(groups.slice(ROWS).flat().length, "more conflict")}`)) : null,
  ];
}

function conflictRow(same) {
  const [first] = same;
  const pools = same.flatMap((conflict) => conflict.pools);
  return h("li", { class: "row conflict-row", "data-key": `${first.code}/${pools[0]}` }, sign("warn"),
    h("div", { class: "row-text" },
      h("h3", { class: "row-title" }, `${first.title}: `, pools.length > 3 ? listed(pools, 3) : pools.map((name, index) => [index ? ", " : "", poolLink(name)])),
      h("ul", { class: "contender-list" }, first.contenders.map((contender) =>
        h("li", {}, h("strong", {}, contender.place), " ", contenderState(contender)))),
      first.warning ? h("p", {}, first.warning) : null),
    h("p", { class: "row-aside" }, h("a", { class: "button second", href: poolPath(pools[0]) }, "See the fix"), quiet("Found ", when(first.since))));
}

/** Return the overview's panel. */
export function conflictsPreview(status) {
  const conflicts = unmutedConflicts(status);
  return conflicts.length ? card("Session conflicts", null, conflictRows(conflicts)) : null;
}

/** Return what a cluster's line says about its conflicts, the listeners without a session first; empty if it has none. */
export function conflictNote(conflicts, cluster) {
  const notes = grouped(conflicts).map((same) => {
    const { contenders } = same[0];
    const [names, holder] = [listed(same.map((conflict) => conflict.scale_set), 3), contenders.find((contender) => contender.state === "holds")];
    const losing = contenders.find((contender) => contender.cluster === cluster && lacksSession(contender));
    if (losing) return [0, `${names}: ${losing.text}.${holder ? ` The session is held in ${holder.place}.` : ""}`];
    const others = listed(contenders.filter((contender) => contender.cluster !== cluster).map((contender) => contender.place), 3);
    return [1, `${names}: ${holder?.cluster === cluster ? "Holds the session" : "No data"}.${others ? ` Also installed in ${others}.` : ""}`];
  });
  return notes.sort(([a], [b]) => a - b)[0]?.[1] ?? "";
}

/** Return the conflicts of a pool, each with a drawing of the listeners and the steps of the fix. */
export function poolConflicts(status, name) {
  const own = (status.conflicts ?? []).filter((conflict) => conflict.pools.includes(name));
  return [...new Set(own.map((conflict) => conflict.title))].map((title) => own.filter((conflict) => conflict.title === title)).map((same) =>
    card(same[0].title, external(same[0].runbook_url, "Runbook"), same.map((conflict) => h("div", { class: "card-body conflict" },
      drawing(conflict),
      h("p", {}, withCode(conflict.sentence)),
      conflict.warning ? h("p", { class: "banner level-warn" }, h("strong", {}, conflict.warning)) : null,
      steps(conflict)))));
}

function drawing({ scale_set: name, scale_set_id: id, contenders }) {
  return h("figure", { class: "session", "aria-label": `Listeners that need the session of ${name}` },
    h("figcaption", {}, h("strong", {}, `Scale set ${name} on GitHub`), " ", quiet(id === null ? "" : `ID ${id} · `, "One session at a time")),
    h("ul", {}, contenders.map((contender) => h("li", { class: `edge-${tone(contender)}`, "data-state": contender.state },
      h("span", { class: "session-link" }, LINKS[contender.state] ?? "No session"),
      contenderBox(contender)))));
}

function contenderBox(contender) {
  const { cluster, place, namespace, name, group, listener, orphan, starts, log_line: line } = contender;
  return h("div", { class: "contender" },
    h("h3", {}, cluster ? clusterLink(cluster) : capital(place)),
    h("p", {}, contenderState(contender)),
    facts([
      name && ["Installed as", `${namespace}/${name}`],
      ["Runner group", group],
      listener && ["Listener", listener, orphan ? " (orphaned)" : null],
      starts && ["Restarts", starts],
    ]),
    line ? h("code", { class: "log-line", title: "Last log line" }, line) : null);
}

/** If `arc-monitor setup` can write a plan, the longer way by hand is folded away. */
function steps({ code, scale_set_id: id, hints: all }) {
  const planned = all[1]?.startsWith("arc-monitor setup ") ? 2 : all.length;
  return [
    h("h3", {}, "How to fix it safely"),
    hints(all.slice(0, planned)),
    planned < all.length ? fold(`conflict/${code}/${id}`, "Fix it by hand instead", () => hints(all.slice(planned))) : null,
  ];
}
