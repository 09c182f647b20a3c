// What is in progress or in force: switches, approvals, pauses, drains, and limits of the daemon.

import { allSwitches } from "./activity.js";
import { h } from "./dom.js";
import { approvalLine } from "./incidents.js";
import { card, command, fold, quiet, sign } from "./parts.js";
import { progress, strandedJobs, switchTitle } from "./switches.js";
import { when } from "./time.js";
import { SWITCH, capital, count, listed, sentence } from "./words.js";

const SHOWN = 6;

/** Return the notices of the fleet, or those that concern one pool. */
export function notices(status, pool = null) {
  const concerns = (...pools) => pool === null || pools.includes(pool) || pools.includes("");
  const inIncident = new Set(status.overview.incidents.map((item) => item.proposal));
  const items = [
    ...daemon(status),
    ...status.overview.approvals.filter((item) => concerns(...item.pools) && !inIncident.has(item.id)).map((item) => notice(item.id, "busy", approvalLine(item))),
    ...status.running.filter((item) => concerns(...item.pools)).map(running),
    ...allSwitches(status).filter((item) => concerns(...item.pools)).map(stranded),
    ...status.pauses.filter((item) => item.active && concerns(item.pool)).map(pause),
    ...status.scheduled.filter((item) => concerns(item.target)).map(scheduled),
    ...drains(status.pools.filter((item) => concerns(item.name))),
  ].filter(Boolean);
  if (!items.length) return null;
  const list = (part) => h("ul", { class: "rows compact" }, part);
  return card("Notices", null, list(items.slice(0, SHOWN)),
    items.length > SHOWN ? fold("more-notices", `${items.length - SHOWN} more`, () => list(items.slice(SHOWN)), { class: "entry" }) : null);
}

function notice(key, tone, ...content) {
  return h("li", { class: "row", "data-key": key }, sign(tone), h("div", { class: "row-text" }, content));
}

function strong(text) {
  return [h("strong", {}, text), " "];
}

function daemon({ stopped, leader, observer }) {
  return [
    stopped && notice("stopped", "bad", h("p", { role: "alert" }, strong("The kill switch is on. All failovers and switchovers are blocked."), stopped)),
    observer.config_refused && notice("refused", "warn", strong("The new configuration was rejected."), `${sentence(observer.config_refused)} The previous one is still in use.`),
    observer.config_differs.length && notice("differs", "warn", strong("The replicas have different configurations."), listed(observer.config_differs, 12)),
    !leader && notice("follower", "idle", strong("This replica is a follower."), "It shows its own view of the clusters. Only the leader makes changes."),
  ];
}

function running(item) {
  return notice(item.id, "busy", h("a", { class: "row-title", href: `/activity#switch/${encodeURIComponent(item.id)}` }, switchTitle(item)), " ", quiet(progress(item)));
}

function stranded(item) {
  const jobs = (item.stranded?.jobs ?? []).filter((job) => job.freed_at === null && !job.superseded);
  if (!jobs.length) return null;
  // The incident has their number and the next step.
  return notice(`stranded:${item.id}`, "idle", fold(`stranded/${item.id}`, strong(`Stranded and lost jobs in ${listed(item.source, 3)}`), () => strandedJobs(item.stranded, jobs)));
}

function pause(item) {
  return notice(`pause:${item.pool}`, "warn", strong(`Automatic failover is paused for ${item.pool || "all pools"}.`),
    `${item.owner}: ${sentence(item.reason)} `, quiet("Ends ", when(item.until), "."));
}

function scheduled(item) {
  return notice(item.id, "idle", strong(`${SWITCH[item.verb] ?? capital(item.verb)} of ${item.target || "all pools"} is scheduled.`),
    "Starts ", when(item.due_at), `. ${sentence(item.reason ? `${item.by}: ${item.reason}` : `Requested by ${item.by}`)} To cancel: `, command(`arc-monitor deny ${item.id}`));
}

/** Return one notice for each drain, however many scale sets it closed. */
function drains(pools) {
  const found = new Map();
  for (const member of pools.flatMap((pool) => pool.members)) {
    if (member.fence?.kind === "drain") found.set(member.fence.intent, [...(found.get(member.fence.intent) ?? []), member]);
  }
  return [...found.values()].map((members) => {
    const { intent, by, reason, until } = members[0].fence;
    const names = (field) => listed([...new Set(members.map((member) => member[field]))], 3);
    return notice(`drain:${intent}`, "idle", strong(`Drained: ${names("cluster")} (${names("pool")}).`), `${by || "arc-monitor"}: ${sentence(reason)} `,
      quiet(until === null ? "Stays drained until you resume it." : ["Ends ", when(until), "."]));
  });
}
