// Findings, checks and readings: what supports a verdict.

import { h } from "./dom.js";
import { external, hints, quiet, sign, state, withCode } from "./parts.js";
import { when } from "./time.js";
import { ANSWER, HEALTH, SEVERITY, count, sentence, term } from "./words.js";

/** Return the health to show. A healthy subject that can't be read any more has no data. */
export function health(verdict) {
  return verdict.health === "healthy" && verdict.seen === "blind" ? "blind" : verdict.health;
}

/** Return the health to show for a scale set. One that is losing work is not healthy, even before a cause is proved. */
export function memberHealth({ verdict, state: service, pipeline }) {
  const losing = ["stalled", "down"].includes(service) || pipeline?.gap || pipeline?.unready_nodes || verdict.seen === "failed";
  return health(verdict) === "healthy" && losing ? "degraded" : health(verdict);
}

/** Return the findings of a verdict, and what is unconfirmed or unknown. */
export function findings(verdict) {
  const { run, unknown } = verdict;
  return [
    run ? h("p", { class: "quiet" }, `Latest check: ${term(HEALTH, run.towards)[0].toLowerCase()}. Not confirmed yet${run.readings < run.needed ? ` (${run.readings} of ${run.needed} checks)` : ""}.`) : null,
    verdict.findings.map(finding),
    verdict.outranked.length ? h("p", { class: "quiet" }, `Also detected: ${verdict.outranked.join(", ")}`) : null,
    unknown.length ? h("p", { class: "quiet" }, `${count(unknown.length, "check")} skipped (no data): ${unknown.join(", ")}`) : null,
  ];
}

function finding(item) {
  return h("div", { class: `finding edge-${term(SEVERITY, item.severity)[1]}` },
    h("p", {}, h("strong", {}, withCode(item.sentence))),
    item.warning ? h("p", {}, item.warning) : null,
    hints(item.hints.filter((hint) => hint !== item.warning)),
    evidence(item.evidence),
    h("p", { class: "quiet" }, "Clears when ", sentence(item.would_change)),
    h("p", { class: "quiet" }, item.since === null ? null : ["Started ", when(item.since), " · "], external(item.runbook_url, `Runbook: ${item.code}`)));
}

export function evidence(items) {
  if (!items.length) return null;
  return h("ul", { class: "readings", "aria-label": "Evidence" }, items.map((item) =>
    h("li", {}, h("span", { class: "source" }, item.path), h("span", {}, item.text), quiet(when(item.at)))));
}

/** Return the newest response of each source. */
export function signals(items) {
  if (!items.length) return null;
  return [h("h3", {}, "Latest responses"), h("ul", { class: "readings" }, items.map((item) =>
    h("li", {}, h("span", { class: "source" }, item.path), h("span", {}, state(term(ANSWER, item.answer)), " ", item.detail), quiet(when(item.at)))))];
}

export function checks(title, items) {
  if (!items.length) return null;
  const results = { true: ["Passed", "ok"], false: ["Failed", "bad"], null: ["No data", "blind"] };
  const failedFirst = [false, null, true].flatMap((result) => items.filter((item) => item.passed === result));
  return [h("h3", {}, title), h("ul", { class: "readings checks" }, failedFirst.map(({ name, passed, text, at }) =>
    h("li", {}, h("span", { class: "state" }, sign(results[passed][1]), name, h("span", { class: "hidden" }, `: ${results[passed][0]}`)),
      h("span", {}, text), quiet(when(at, "")))))];
}
