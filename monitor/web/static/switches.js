// One switch: its title, its steps, and the jobs that it left stranded.

import { h } from "./dom.js";
import { badge, command, enabled, external, facts, fold, quiet, sign, state } from "./parts.js";
import { span, stamp, when } from "./time.js";
import { OUTCOME, ROUTINE, SWITCH, count, listed, sentence, term } from "./words.js";

const STEP = { done: ["done", "ok"], current: ["in progress", "busy"], "to do": ["pending", "idle"], "left out": ["skipped", "idle"] };

export function switchTitle({ kind, pools, source, target }) {
  const from = source.length ? ` ${target.length ? "from" : "in"} ${listed(source, 3)}` : "";
  const to = target.length ? ` ${kind === "drill" ? "on" : "to"} ${listed(target, 3)}` : "";
  return `${SWITCH[kind] ?? kind} of ${pools.length > 3 ? count(pools.length, "pool") : listed(pools)}${from}${to}`;
}

export function progress({ steps }) {
  const index = steps.findIndex((step) => step.state === "current");
  return index < 0 ? "Finishing" : `Step ${index + 1} of ${steps.length}: ${stepName(steps[index])}`;
}

function stepName(step) {
  const clusters = listed([...new Set(step.members.map((name) => name.slice(name.lastIndexOf("@") + 1)))], 3);
  const verb = { open: "Open", shut: "Close", verify: "Wait for a job to start in" }[step.action];
  return verb && clusters ? `${verb} ${clusters}` : step.name;
}

/** Return a switch in one line, which opens to its details. */
export function switchEntry(item) {
  const ended = item.finished_at !== null;
  return fold(`switch/${item.id}`, [
    state(ended ? term(OUTCOME, item.outcome) : ["Running", "busy"]),
    h("span", { class: "grow" }, h("strong", {}, switchTitle(item)), " ", quiet(ended ? took(item) : progress(item))),
    quiet(stamp(item.created_at)),
  ], () => details(item), { class: "entry" });
}

function took(item) {
  return ROUTINE.has(item.kind) ? null : `Took ${span(item.finished_at - item.created_at)}`;
}

function details(item) {
  return [
    facts([
      ["Reason", item.reason],
      ["Started by", item.automatic ? "arc-monitor (automatic)" : item.by],
      item.pools.length > 3 && ["Pools", listed(item.pools, 100)],
      item.note && ["Note", item.note],
      item.overrides.length && ["Overridden", item.overrides.join("; ")],
      ["Full report", enabled("history") ? h("a", { href: `/switches/${encodeURIComponent(item.id)}` }, item.id) : command(`arc-monitor report ${item.id}`)],
    ]),
    h("h3", {}, "Steps"),
    h("ol", { class: "steps" }, item.steps.map(step)),
    leftBehind(item),
  ];
}

function step(item) {
  const [label, tone] = term(STEP, item.state);
  return h("li", { "aria-current": item.state === "current" ? "step" : null }, sign(tone),
    h("div", {}, h("strong", {}, stepName(item)), h("span", { class: "hidden" }, `, ${label}`), " ", item.proven ? null : [badge(["Unverified", "warn"]), " "],
      quiet(item.text, " ", when(item.at, "")), " ", external(item.canary_run, "Canary run"),
      item.calls.map((call) => h("p", {}, h("code", {}, call)))));
}

function leftBehind(item) {
  if (item.stranded?.jobs.length) return [h("h3", {}, "Stranded jobs"), strandedJobs(item.stranded, item.stranded.jobs)];
  if (!["failover", "drain"].includes(item.kind) || !item.source.length) return null;
  return h("p", { class: "quiet" }, `Jobs already assigned to ${listed(item.source)} may need to be re-run. To list them: `, command(`arc-monitor stranded ${item.source[0]}`));
}

function remedy(job) {
  if (job.superseded) return "Superseded by a newer run.";
  return job.automatic ? "arc-monitor will re-run it." : [job.obstacle ? `Can't be re-run automatically: ${sentence(job.obstacle)} ` : null, command(job.command)];
}

/** Return jobs with the command that re-runs each, and what the search could not cover. */
export function strandedJobs(search, jobs) {
  return [
    h("ul", { class: "hints" }, jobs.map((job) => h("li", {}, `${job.repository}, run ${job.run}, ${job.name}: `,
      job.freed_at === null ? ["queued ", when(job.since), ". ", remedy(job)] : ["no longer stranded as of ", when(job.freed_at)]))),
    search.undecided ? h("p", {}, "More jobs may be stranded.") : null,
    search.more ? h("p", {}, `${count(search.more, "more job")} not listed.`) : null,
    search.unknown.length ? h("p", { class: "quiet" }, `The list may be incomplete: ${search.unknown.join("; ")}`) : null,
  ];
}
