// Pools: desired and actual state, the decision, and what happens next.

import { h } from "./dom.js";
import { memberJobs, poolJobs, stalled } from "./flow.js";
import { ahead, anchor, checks, count, dashboard, evidence, hints, joined, known, listed, sentence, signals, state, tag, verdict, withCommands } from "./parts.js";
import { smallStrip, strip } from "./strip.js";
import { when } from "./time.js";

const SHOWN = 200;
const MANY = 8;
const FEW = 3;
const ROLES = { active: "serves", shed: "sheds load", fenced: "kept shut", never: "no target" };
const TONES = { none: "ok", alert: "warn", hold: "warn", propose: "busy", switch: "busy" };

/** The pools that match: first those that need a look, grouped by decision, then one line for the healthy ones. */
export function pools(status, words, only) {
  const wanted = matching(status, words, only);
  if (!wanted.length) return h("p", { class: "quiet empty" }, status.pools.length ? "No pool matches." : "No pools are configured.");
  if (wanted.length <= MANY) return each(wanted.sort((one, other) => needsLook(other) - needsLook(one)));
  const well = wanted.filter((item) => !needsLook(item));
  return [alike(wanted.filter(needsLook)).map(group), words.length ? rows(well) : crowd(well)];
}

/** The pools that the filter leaves. */
export function matching(status, words, only) {
  return status.pools.filter((pool) => matches(pool, words) && (!only || needsLook(pool)));
}

/** Pools one by one; the hints for the same fault are open only at the first of them. */
function each(items) {
  const open = new Set();
  return items.map((item) => {
    const trouble = `${item.decision?.code} ${item.decision?.source}`;
    const again = open.has(trouble);
    open.add(trouble);
    return pool(item, again);
  });
}

/** Pools with the same decision for the same clusters. */
function alike(items) {
  const found = new Map();
  for (const item of items) {
    const key = `${item.decision?.kind} ${item.decision?.code} ${item.decision?.source} ${item.open} ${item.intent} ${poolJobs(item)?.[0]}`;
    found.set(key, [...(found.get(key) ?? []), item]);
  }
  return [...found.values()];
}

/** A few pools one by one; many with the same fault in one box, which names them. */
function group(items) {
  if (items.length <= FEW) return each(items);
  const [first] = items;
  const decided = first.decision && first.decision.kind !== "none" ? first.decision : null;
  return h("details", { class: "pool pool-group", "data-key": `fold:group:${first.name}` },
    h("summary", {}, state(count(items.length, "pool"), poolJobs(first)?.[1] ?? "warn"), " ", h("span", {}, decided ? decided.sentence.replace(/^proposed: /, "") : "need a look"), " ",
      h("span", { class: "quiet" }, `The same in ${listed(items.map((item) => item.name))}.`), " ", h("span", {}, ahead(first.outlook, true))),
    opened(`fold:group:${first.name}`) ? rows(items) : null);
}

/** All healthy pools, in one line. */
function crowd(items) {
  if (!items.length) return null;
  return h("details", { class: "pool pool-group", "data-key": "fold:well" },
    h("summary", {}, state(`${count(items.length, "pool")} well`, "ok"), " ", h("span", { class: "quiet" }, listed(items.map((item) => item.name)))),
    opened("fold:well") ? rows(items) : null);
}

function rows(items) {
  return [items.slice(0, SHOWN).map(folded), items.length > SHOWN ? h("p", { class: "quiet" }, `and ${items.length - SHOWN} more; filter to see them`) : null];
}

function opened(key) {
  return document.querySelector(`[data-key="${CSS.escape(key)}"]`)?.open;
}

/** How many pools there are, and how many need a look. */
export function poolCount(status) {
  const looks = status.pools.filter(needsLook).length;
  return looks ? `${looks} of ${count(status.pools.length, "pool")} ${looks === 1 ? "needs" : "need"} a look` : `${count(status.pools.length, "pool")}, all as desired`;
}

function matches(pool, words) {
  const text = [pool.name, ...pool.members.flatMap((item) => [item.cluster, item.region, item.group])].join(" ").toLowerCase();
  return words.every((word) => text.includes(word));
}

/** Whether the pool differs from its desired state, is about to, or is not known completely. */
export function needsLook(pool) {
  const decided = pool.decision && pool.decision.kind !== "none";
  return Boolean(decided || pool.intent || pool.takeover?.outcome === "none" || pool.members.some((item) => item.differs || item.actual === "unknown" || item.verdict.health !== "healthy" || item.verdict.run || stalled(item)));
}

/** A pool in one line; the rest is built when a reader opens it. */
function folded(item) {
  const key = `fold:${item.name}`;
  return h("details", { class: "pool pool-folded", "data-key": key, "aria-label": `Pool ${item.name}` },
    h("summary", {}, jobs(item), h("strong", {}, item.name), serving(item), h("span", {}, item.flow?.sentence), h("span", { class: "quiet" }, item.outlook.at === null ? outcome(item) : ahead(item.outlook, true)), smallStrip(item)),
    opened(key) ? pool(item) : null);
}

/** Who runs the pool's jobs if the region that serves it fails, in a few words. */
function outcome(item) {
  const found = item.takeover;
  if (!found || found.outcome === "unknown") return null;
  return `If ${found.fails} fails: ${joined(found.target) || "nobody"}${found.outcome === "manual" || found.outcome === "approval" ? ", on command" : ""}`;
}

function jobs(item) {
  const found = poolJobs(item);
  return found ? state(...found) : null;
}

function pool(item, again = false) {
  return h("article", { class: "pool", id: `pool/${item.name}`, tabindex: -1, "data-key": `pool:${item.name}`, "aria-label": `Pool ${item.name}` },
    h("header", {}, h("h3", {}, anchor("pool", item.name)), jobs(item), serving(item), h("span", { class: "tags" },
      tag(item.mode, "What the daemon may do by itself"), tag(item.serve === "all" ? "serves everywhere" : "serves in one place"), dashboard("pool", item.name))),
    flow(item),
    decision(item, again),
    strip(item),
    h("div", { class: "members", role: "group", "aria-label": `Members of ${item.name}` },
      h("div", { class: "member-row columns", "aria-hidden": "true" },
        ["Cluster", "Jobs", "Role", "Health", "New jobs", "Ready", "Runners", "Last job"].map((name) => h("span", {}, name))),
      item.members.map(member)),
    cooldown(item));
}

function serving(item) {
  if (item.last_resort?.used) return h("span", { class: "serving tone-warn" }, "new jobs go to ", h("strong", {}, item.last_resort.text));
  const regions = [...new Set(item.members.filter((each) => each.actual === "open").map((each) => each.region))];
  const tone = poolJobs(item)?.[1];
  if (regions.length) return h("span", { class: `serving ${tone ? `tone-${tone}` : ""}` }, tone ? "in " : "served by ", h("strong", {}, joined(regions)));
  const unknown = item.members.some((each) => each.actual === "unknown");
  return h("span", { class: `serving ${unknown ? "unknown" : "nowhere"}` }, unknown ? "not known where it is served" : "served nowhere");
}

function decision(item, again) {
  const decided = item.decision;
  const calm = !decided || decided.kind === "none";
  const blocks = (decided?.blocks ?? []).filter((block) => !decided.sentence.includes(block.sentence));
  return h("div", { class: `decision ${calm ? "calm" : `kind-${decided.kind}`}` },
    calm ? null : h("p", {}, state(decided.kind, TONES[decided.kind]), " ", decided.sentence.replace(/^proposed: /, ""), " ", cause(item)),
    decided?.remedy ? h("p", { class: "remedy" }, withCommands(decided.remedy)) : null,
    h("p", { class: "next" }, calm ? null : h("span", { class: "next-word" }, "Next"), ahead(item.outlook)),
    item.takeover && item.takeover.sentence !== item.outlook.sentence ? h("p", { class: "takeover" }, withCommands(item.takeover.sentence)) : null,
    blocks.length ? h("ul", { class: "blocks", "aria-label": "What keeps the switch from beginning" }, blocks.map((block) =>
      h("li", {}, h("span", {}, block.sentence), block.clears_at === null ? null : h("span", { class: "quiet" }, "clears ", when(block.clears_at)), h("code", {}, block.code)))) : null,
    decided && decided.loses.length ? h("p", { class: "quiet" }, `A switch would also stop new jobs at ${joined(decided.loses)}${decided.gets.length ? `, and start them at ${joined(decided.gets)}` : ""}`) : null,
    decided && decided.scope.length ? h("p", { class: "quiet" }, `These move too, because they share a gate: ${joined(decided.scope)}`) : null,
    calm || !decided.hints.length ? null : again ? h("details", { class: "why", "data-key": `do:${item.name}` }, h("summary", {}, "What to do"), hints(decided.hints)) : hints(decided.hints),
    !calm && decided.evidence.length ? h("details", { class: "why", "data-key": `why:${item.name}` }, h("summary", {}, `Evidence (${decided.evidence.length})`), evidence(decided.evidence)) : null);
}

/** The code of what is decided; it leads to the runbook of the finding behind it. */
function cause(item) {
  const findings = [...item.members.flatMap((each) => each.verdict.findings), ...(item.verdict?.findings ?? [])];
  const url = findings.find((each) => each.code === item.decision.code)?.runbook_url;
  return url ? h("a", { href: url, class: "code", title: "Runbook" }, item.decision.code) : h("span", { class: "code quiet" }, item.decision.code);
}

function member(item) {
  return h("details", { class: "member", "data-key": `member:${item.name}` },
    h("summary", { class: "member-row" },
      cell("Cluster", h("span", { class: "cluster" }, item.cluster, " ", h("span", { class: "quiet region" }, item.region))),
      cell("Jobs", memberJobs(item) ? state(...memberJobs(item)) : known(null)),
      cell("Role", ROLES[item.role] ?? item.role),
      cell("Health", state(item.verdict.health), item.verdict.run ? h("span", { class: "suspect" }, `seen ${item.verdict.seen}`) : null),
      cell("New jobs", gate(item)),
      cell("Ready", ready(item)),
      cell("Runners", runners(item)),
      cell("Last job", item.last_job_at === null ? h("span", { class: "quiet" }, "none seen") : when(item.last_job_at))),
    h("div", { class: "inside" },
      item.verdict.findings.length ? verdict(item.verdict) : [verdict(item.verdict), h("p", { class: "quiet" }, "No finding.")],
      fence(item.fence),
      checks("Ready to take over?", item.checks),
      troubles(item),
      h("h4", {}, "Readings"), signals(item.verdict.signals),
      h("p", { class: "quiet" }, `Scale set ${item.scale_set}. Its gate is ${item.control} (${item.strategy})`,
        item.service ? `, the Actions service counts ${item.service.assigned ?? "?"} jobs assigned, ${item.service.running ?? "?"} running, ${item.service.registered ?? "?"} runners` : null,
        item.listener_starts === null ? null : `, ${count(item.listener_starts, "listener start")} in the window`,
        item.runner_set ? `, ephemeral runners: ${item.runner_set.desired} desired, ${item.runner_set.running} running, ${item.runner_set.pending} pending, ${item.runner_set.failed} failed` : null)));
}

function fence(item) {
  if (!item) return null;
  return h("p", {}, `Kept shut by the ${item.kind} `, h("code", {}, item.intent), " since ", when(item.since), `${item.by ? ` (${item.by})` : ""}: ${sentence(item.reason)} `,
    item.until === null ? "It stays shut until an operator resumes it." : ["It is opened again ", when(item.until), "."]);
}

function troubles(item) {
  if (!item.troubles || !item.troubles.length) return null;
  return [h("h4", {}, "Runners that do not run"), h("ul", { class: "plain" }, item.troubles.slice(0, 8).map((each) =>
    h("li", {}, h("strong", {}, `${each.count} ${each.phase}`), h("code", {}, each.reason || "no reason given"), h("span", {}, each.message), h("span", { class: "quiet" }, "since ", when(each.since)))))];
}

function cell(name, ...children) {
  // Screen readers read a row as one sentence, and need its punctuation.
  return h("span", { class: "cell" }, h("span", { class: "label" }, `${name}: `),
    h("span", { class: "value" }, children, h("span", { class: "hidden" }, ", ")));
}

function gate(item) {
  const shown = h("span", { title: `its gate, ${item.control}` }, state(item.actual, item.actual));
  if (!item.differs) return shown;
  return [shown, item.moving ? h("strong", { class: "moving", title: "a running switch is about to change it" }, `soon ${item.wanted}`)
    : h("strong", { class: "differs" }, `should be ${item.wanted}`)];
}

function ready(item) {
  if (["active", "overflow", "shed"].includes(item.role)) return h("span", { class: "quiet" }, "serves");
  if (item.role === "fenced" && item.verdict.health === "healthy" && item.checks.every((check) => check.passed || check.name === "fence")) return h("span", { class: "quiet", title: "every check passes but the fence" }, "once resumed");
  if (item.ready === null) return h("span", { class: "unknown", title: "no check failed, and some have no answer yet; no switch goes there until then" }, "not known");
  return item.ready ? state("yes", "ok") : state("no", "bad");
}

/** The member's own runners as ARC counts them; else those of its whole runner group, as GitHub does. */
function runners(item) {
  const own = item.runner_set;
  if (own) {
    const parts = [own.pending ? `${own.pending} pending` : null, own.failed ? `${own.failed} failed` : null].filter(Boolean);
    return [own.running || !parts.length ? h("span", {}, `${own.running} running${parts.length ? "," : ""}`) : null, " ", parts.length ? h("span", { class: own.running && !own.failed ? "quiet" : "suspect" }, parts.join(", ")) : null];
  }
  if (!item.runners) return known(null);
  const dead = item.runners.offline ? `, ${item.runners.offline} offline` : "";
  return h("span", { title: `as GitHub counts the whole group ${item.group}` }, `${item.runners.busy} of ${item.runners.online} busy in group${dead}`);
}

/** How soon jobs start, how many wait and how many fail, as the daemon says it everywhere; null for an older daemon. */
function flow(item) {
  return item.flow?.sentence ? h("p", { class: "flow-words" }, item.flow.sentence) : null;
}

function cooldown(item) {
  const parts = [];
  if (item.drill.every !== null || item.drill.last_at !== null) {
    parts.push("Drill: last succeeded ", when(item.drill.passed_at, "never"), item.drill.last_at === item.drill.passed_at ? ". " : [", last tried ", when(item.drill.last_at, "never"), ". "],
      item.drill.due_at === null ? "" : ["Next due ", when(item.drill.due_at), ". "]);
  }
  if (item.cooldown_until) parts.push("Cool-down ends ", when(item.cooldown_until), ". ");
  if (item.switches_today) parts.push(`${item.switches_today} of ${item.switches_allowed} automatic switches used in 24 h. `);
  if (item.reverts) parts.push(`Another user or program undid a fence ${count(item.reverts, "time")}.`);
  return parts.length ? h("p", { class: "quiet pool-foot" }, parts) : null;
}
