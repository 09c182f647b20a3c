// Capacity: a table of all pools, a sentence of advice for each with its figures, and what the loss of a region takes.

import { option, withOptions } from "./address.js";
import { resource } from "./api.js";
import { h } from "./dom.js";
import { card, command, empty, enabled, fold, heading, missing, poolLink, poolPath, quiet, sign, state, table, withCode } from "./parts.js";
import { amount, count, money } from "./words.js";

const VERDICT_TONES = { enough: "ok", tight: "warn", "too-small": "bad", "slow-starts": "bad", unknown: "blind" };
const VERDICTS = { enough: "Enough", tight: "Tight", "too-small": "Too small", "slow-starts": "Too slow", "no-other-region": "No other region" };
const CHANGE_TONES = { objective: "bad", standby: "bad", investigate: "warn", margin: "warn", faster: "busy", cheaper: "busy" };
const PERIODS = { "7d": "Week", "14d": "14 days", "30d": "30 days" };
const USUAL_PERIOD = "14d";
const POOLS_SHOWN = 10;
const ROWS_SHOWN = 20;
const RELOAD_POOL_SECONDS = 600;
const RELOAD_FLEET_SECONDS = 3600;

/** Return the view of the whole fleet. */
export function capacity() {
  const since = Object.hasOwn(PERIODS, option("since")) ? option("since") : USUAL_PERIOD;
  const head = heading("Capacity", "Which limits each pool needs, from a replay of its own jobs.", periods(since));
  if (!enabled("history")) return [head, empty("History is not available on this server.")];
  const { data, error } = resource(`/api/v1/capacity/fleet?since=${since}`, RELOAD_FLEET_SECONDS);
  if (!data) return [head, waiting(error)];
  return [
    head,
    card("Pools", null, data.pools.length ? overview(data.pools) : empty("There are no pools.")),
    data.pools.length ? card("Advice", null, poolList(data.pools)) : null,
    data.regions.length ? card("If a region is lost", null, h("div", { class: "card-body capacity" },
      data.regions.map(({ sentence, details }) => [h("p", {}, h("strong", {}, sentence)), h("ul", {}, details.map((text) => h("li", {}, text)))]),
      h("p", { class: "quiet" }, withCode(data.cost_note)))) : null,
  ];
}

/** Return the card on a pool's page. */
export function poolCapacity(pool) {
  if (!enabled("history")) return null;
  const { data, error } = resource(`/api/v1/capacity?${new URLSearchParams({ pool: pool.name })}`, RELOAD_POOL_SECONDS);
  return card("Capacity", h("a", { href: "/capacity" }, "All pools"), data ? answer(data, false) : waiting(error));
}

function waiting(error) {
  return h("p", { class: "sizing quiet" }, error ? `Can't load the capacity: ${error}.` : "Replaying the jobs. For a large fleet, this can take a minute or two…");
}

function periods(chosen) {
  return h("nav", { class: "segments", "aria-label": "Period" }, Object.entries(PERIODS).map(([since, label]) =>
    h("a", { href: withOptions({ since: since === USUAL_PERIOD ? "" : since }), "aria-current": since === chosen ? "true" : null }, label)));
}

/** Return the table of limits and demand. One cluster is a complete setup, so it has no column for a lost region. */
function overview(pools) {
  const redundant = pools.some((pool) => pool.losses.some((loss) => loss.clusters.length));
  const rows = (name, some) => h("div", { class: "figures-table capacity-table" },
    table(name, ["Pool", "Limit", "Peak", "Needed", ...(redundant ? ["If a region is lost"] : [])], some.map((pool) => [
      poolLink(pool.pool), limit(pool), pool.jobs ? pool.peak : missing("No jobs"),
      pool.needed === null ? missing("Too few jobs") : `${pool.provisional ? "~" : ""}${pool.needed}`,
      ...(redundant ? [pool.losses.length ? h("ul", {}, pool.losses.map(lossLine)) : missing("Too few jobs")] : []),
    ])));
  const rest = pools.slice(ROWS_SHOWN);
  return [
    rows("Capacity by pool", pools.slice(0, ROWS_SHOWN)),
    rest.length ? fold("more-rows", count(rest.length, "more pool"), () => rows("Capacity of more pools", rest), { class: "entry" }) : null,
    h("p", { class: "quiet footnote" }, "Limit is maxRunners in the active clusters, and Peak the most jobs that ran at once. Needed meets the objective with a margin.",
      pools.some((pool) => pool.needed !== null && pool.provisional) ? " Sizes with ~ are provisional." : null),
  ];
}

function limit({ max_runners: most, limits_known: known, needed }) {
  if (!known) return missing("Unknown");
  if (most === null) return "None";
  return most < needed ? state([most, "warn"], "Lower than needed") : most;
}

function lossLine(loss) {
  const { region, clusters, verdict, max_runners: left, needed, most_seen: seen } = loss;
  const room = clusters.length && verdict !== "unknown" ? `${left === null ? "no limit" : `room for ${left}`}, ${needed} needed` : "";
  const untested = verdict === "enough" && seen < needed ? `, ${seen} seen so far` : "";
  return h("li", { title: loss.sentence }, sign(lossTone(loss)), " ", h("strong", {}, `Without ${region}: `), VERDICTS[verdict] ?? "Unknown", room ? quiet(` (${room}${untested})`) : null);
}

/** The most helpful changes come first. The rest is folded, so that the regions stay in sight. */
function poolList(pools) {
  const lines = (some) => some.map((pool) => answer(pool, true));
  const rest = pools.slice(POOLS_SHOWN);
  const label = `${count(rest.length, "more pool")}, ${rest.filter((pool) => pool.change).length} with a suggested change`;
  return [lines(pools.slice(0, POOLS_SHOWN)), rest.length ? fold("more-pools", label, () => lines(rest), { class: "sizing" }) : null];
}

function answer(pool, inFleet) {
  const summary = h("span", {}, sign(CHANGE_TONES[pool.change] ?? "idle"), " ", inFleet ? h("strong", {}, `${pool.pool}: `) : null, pool.summary);
  if (!pool.losses.length) return h("p", { class: "sizing" }, summary);
  return fold(`capacity/${pool.pool}`, summary, () => details(pool, inFleet), { class: "sizing" });
}

function details(pool, inFleet) {
  // One cluster is a complete setup, so its own page doesn't mention a second one.
  const losses = pool.losses.filter((loss) => (inFleet || loss.clusters.length) && (loss.one_cluster || pool.regions.includes(loss.region)));
  return h("div", { class: "capacity" },
    pool.values.map(({ cluster, key, value, reason }) => h("p", {}, command(`${key}: ${value}`), ` in ${cluster}, ${reason}.`)),
    pool.values.length ? h("p", { class: "quiet" }, pool.warning) : null,
    losses.map((loss) => [h("p", {}, sign(lossTone(loss)), " ", loss.sentence),
      loss.options.every((row) => row.met) ? null : comparison(`Limits without ${loss.region}`, loss.options, pool)]),
    pool.declined ? null : [h("p", {}, pool.limits_sentence), comparison("Higher limits", pool.limits, pool),
      h("p", {}, pool.warm_sentence), comparison("Warm runners", pool.warm, pool)],
    h("p", { class: "quiet" }, `${pool.basis} ${pool.check} ${pool.provisional}`),
    inFleet ? h("p", {}, h("a", { href: poolPath(pool.pool) }, `Show ${pool.pool}`)) : null);
}

/** A limit is good news only for clusters that have had so many runners. */
function lossTone({ verdict, most_seen: seen, needed }) {
  return verdict === "enough" && seen < needed ? "blind" : VERDICT_TONES[verdict] ?? "idle";
}

/** Return the rows and the columns that differ, as the command does; null if there is nothing to compare. */
function comparison(name, options, { currency }) {
  const rows = options.filter((row) => row.differs);
  if (rows.length < 2) return null;
  const varies = (text) => new Set(rows.map(text)).size > 1;
  const cost = rows[0].extra_cost === null ? ["Hours a week", (row) => signed(row.extra_hours, amount)] : ["Cost a week", (row) => signed(row.extra_cost, (change) => money(change, currency))];
  const [first, ...others] = [
    ["maxRunners", (row) => row.max_runners ?? "No limit"],
    ["minRunners", (row) => row.min_runners],
    ["On time", (row) => `${Math.floor(row.waiting.on_time)} ${row.met}`, onTime],
    ["Worst day", (row) => (row.worst_day === null ? null : `${Math.floor(row.worst_day)}%`)],
    ["Queue time", (row) => signed(row.wait_change, (change) => `${amount(change)}%`)],
    ...(varies((row) => row.min_runners) ? [cost] : []),
  ].filter(([, text]) => varies(text)).map(([title, text, cell = text]) => ({ title, cell }));
  return h("div", { class: "figures-table" }, table(name, [first, ...others].map(({ title }) => title), rows.map((row) =>
    [row.current ? h("strong", {}, `${first.cell(row)} (now)`) : first.cell(row), ...others.map(({ cell }) => cell(row))])));
}

function signed(change, format) {
  return change ? `${change > 0 ? "+" : "−"}${format(Math.abs(change))}` : "same";
}

function onTime({ waiting: { on_time: share }, met }) {
  return state([`${Math.floor(share)}%`, met ? "ok" : "bad"], met ? "Meets the objective" : "Misses the objective");
}
