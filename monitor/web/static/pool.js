// The view of one pool: key figures, charts, what a failover would do, and its clusters.

import { allSwitches } from "./activity.js";
import { poolCapacity } from "./capacity.js";
import { poolConflicts } from "./conflicts.js";
import { h } from "./dom.js";
import { evidence, findings } from "./evidence.js";
import { closed, openIncidents, pastIncidents } from "./incidents.js";
import { members } from "./members.js";
import { notices } from "./notices.js";
import { badge, card, dashboard, empty, facts, figures, fold, heading, hints, missing, outlook, quiet, state, withCode, withCommands } from "./parts.js";
import { pipelines } from "./pipeline.js";
import { poolCharts, poolIncidents } from "./pool-charts.js";
import { poolJobs } from "./pool-jobs.js";
import { achieved, poolState } from "./pool-table.js";
import { switchEntry } from "./switches.js";
import { due, span, when } from "./time.js";
import { MODE, SERVICE_MEANING, count, listed, percent, sentence } from "./words.js";

export function pool(status, name) {
  const item = status.pools.find((each) => each.name === name);
  const row = status.overview.pools.find((each) => each.name === name);
  if (!item) return [heading("Pool not found", `There is no pool named ${name}.`), empty(h("a", { href: "/" }, "Show all pools"))];
  const open = status.overview.incidents.filter((each) => each.id === row.incident);
  const mitigated = status.overview.mitigated.filter((each) => each.pools.includes(name));
  const past = poolIncidents(name).filter(closed);
  const switches = allSwitches(status).filter((each) => each.pools.includes(name));
  // One cluster is a complete setup, so its page says nothing about failover.
  const alone = !item.can_fail_over;
  const layout = [badge([MODE[item.mode] ?? item.mode]), badge([item.serve === "all" ? "Active/active" : "Active/standby"])];
  return [
    heading([h("span", {}, name), " ", state(poolState(row))], [meaning(item, row, open), " ", routine(item, row)],
      h("p", { class: "chips" }, alone ? null : layout, dashboard(status, "pool", name))),
    open.length ? card("Open incident", null, openIncidents(status, open)) : null,
    mitigated.length ? card("Mitigated incident", null, openIncidents(status, mitigated)) : null,
    notices(status, name),
    poolConflicts(status, name),
    keyFigures(item, row),
    pipelines(item),
    poolCapacity(item),
    poolCharts(name, alone),
    card("Clusters", null, members(item)),
    alone ? problems(item) : card("Failover", null, h("div", { class: "card-body" }, failover(item))),
    poolJobs(name),
    switches.length ? card("Recent switches", null, switches.map(switchEntry)) : null,
    past.length ? card("Resolved incidents", null, pastIncidents(past)) : null,
  ];
}

/** Return what the pool's state means. Runners can keep starting while other jobs wait or fail, which is not normal. */
function meaning({ members: all }, row, incidents) {
  if (!["serving", "idle"].includes(row.state)) return SERVICE_MEANING[row.state];
  if (incidents.some((each) => each.state === "ongoing")) return "Some jobs are affected by an incident.";
  return all.some((member) => member.pipeline?.gap) ? "Some runners or jobs are stuck." : SERVICE_MEANING[row.state];
}

function routine(item, row) {
  const shed = item.members.filter((member) => member.role === "shed").map((member) => member.cluster);
  return [row.overflow.length ? `Overflow to ${listed(row.overflow)} is providing extra capacity. ` : null,
    shed.length ? `New jobs bypass ${listed(shed)} until it has caught up.` : null];
}

function keyFigures(item, row) {
  const { failed = null, succeeded = null, window = 0 } = item.flow ?? {};
  const { objective } = row;
  return figures([
    ["Queued", row.queued ?? missing(), row.queued && row.oldest ? `Oldest ${span(row.oldest)}` : null],
    ["Running", row.running ?? missing(), row.limit === null ? null : `Limit ${row.limit}`],
    ["Queue time", row.queue_time === null ? missing("No recent jobs") : span(row.queue_time), "95th percentile, latest hour"],
    ["On time, 7 days", achieved(objective), `Objective: ${percent(objective.percent)} within ${span(objective.within)}`],
    // Without a live count, the chart below shows the failures or says how to track them.
    ...(failed === null ? [] : [["Failed", failed, `Out of ${count(failed + (succeeded ?? 0), "job")} in the last ${span(window)}`]]),
  ]);
}

function problems({ verdict }) {
  return verdict?.findings.length ? card("Findings", null, h("div", { class: "card-body" }, findings(verdict))) : null;
}

function failover(item) {
  const { takeover, drill, relief, last_resort: lastResort } = item;
  const decision = item.decision?.kind === "none" ? null : item.decision;
  const blocks = (decision?.blocks ?? []).filter((block) => !decision.sentence.includes(block.sentence));
  const shared = decision ? [...decision.loses, ...decision.gets].filter((name) => !decision.scope.some((other) => name.startsWith(`${other}@`))) : [];
  const proposed = decision?.kind === "propose";
  return [
    facts([
      decision && ["Status", proposed ? "Waiting for approval" : withCode(decision.sentence)],
      decision?.remedy && !proposed && ["Next step", withCommands(decision.remedy)],
      takeover?.sentence !== item.outlook.sentence && ["Outlook", outlook(item.outlook)],
      takeover && ["Forecast", withCommands(takeover.sentence)],
      relief && ["Overflow", relief.sentence],
      ...blocks.map((block) => ["On hold", sentence(block.sentence), block.clears_at === null ? null : quiet(" Clears ", due(block.clears_at), ".")]),
      decision?.scope.length && ["Also moves", `${listed(decision.scope)} (same gate)`],
      shared.length && ["Also affects", listed(shared)],
      lastResort && ["Last resort", lastResort.text, lastResort.used ? [" ", badge(["In use", "warn"])] : null],
      ["Last successful drill", when(drill.passed_at, "Never"), drill.last_at === drill.passed_at ? null : [". Last attempt ", when(drill.last_at, "unknown")],
        drill.due_at === null ? null : [". Next drill ", due(drill.due_at)]],
      item.cooldown_until && ["Cooldown", "Ends ", due(item.cooldown_until)],
      item.switches_today && ["Daily limit", `${item.switches_today} of ${item.switches_allowed} automatic switches used`],
      item.reverts && ["External changes", `Another user or process reopened a disabled cluster ${count(item.reverts, "time")}.`],
    ]),
    item.verdict ? findings(item.verdict) : null,
    decision?.hints.length || decision?.evidence.length ? fold("decision", "Evidence and troubleshooting", () => [hints(decision.hints), evidence(decision.evidence)]) : null,
  ];
}
