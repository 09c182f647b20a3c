// A pool's capacity: what its own jobs would have waited with other limits, or without a region.

import { resource } from "./api.js";
import { h } from "./dom.js";
import { card, command, empty, quiet, sign, state, table } from "./parts.js";
import { span } from "./time.js";
import { amount, count, money, percent } from "./words.js";

const TONES = { enough: "ok", tight: "warn", "too-small": "bad", "slow-starts": "bad", unknown: "blind" };
const RELOAD_SECONDS = 600;

export function capacity(pool) {
  const { data, error } = resource(`/api/v1/capacity?${new URLSearchParams({ pool: pool.name })}`, RELOAD_SECONDS);
  if (!data) return card("Capacity", null, empty(error ? `Can't load the capacity: ${error}.` : "Replaying the last 14 days…"));
  const basis = quiet(`${count(data.jobs, "job")} in the last 14 days, at most ${amount(data.peak)} at once`);
  if (data.declined) return card("Capacity", basis, h("div", { class: "card-body capacity" }, measured(data), h("p", { class: "quiet" }, data.check)));
  // One cluster is a complete setup, so its page doesn't mention a second one.
  const losses = pool.members.length > 1 ? data.losses.filter((loss) => loss.options.length || loss.verdict === "unknown") : [];
  return card("Capacity", basis, h("div", { class: "card-body capacity" },
    losses.map((loss) => h("section", {}, h("p", {}, sign(TONES[loss.verdict] ?? "idle"), " ", loss.sentence), limits(`Limits without ${loss.region}`, loss.options))),
    h("section", {}, h("h3", {}, "A higher limit"), h("p", {}, data.limits_sentence), data.limits.length > 1 ? limits("Higher limits", data.limits) : null),
    h("section", {}, h("h3", {}, "Warm runners"), h("p", {}, data.warm_sentence), warm(data.warm)),
    h("section", {}, h("h3", {}, "Helm values"), data.values.length ? null : h("p", {}, "No change is suggested."),
      data.values.map(({ cluster, key, value, reason }) => h("p", {}, command(`${key}: ${value}`), ` in ${cluster}, ${reason}.`)), h("p", { class: "quiet" }, data.warning)),
    h("p", { class: "quiet" }, data.check)));
}

function measured({ measured: waiting, within, percent: wanted }) {
  if (!waiting) return null;
  return h("p", {}, `With today's settings, ${percent(waiting.on_time)} started within ${span(within)} (objective: ${percent(wanted)}). `,
    `The mean queue time was ${span(waiting.mean)}, and the p95 ${span(waiting.p95)}.`);
}

function label(value, { current }) {
  return current ? h("strong", {}, `${value ?? "No limit"} (now)`) : value;
}

function onTime({ waiting, met }) {
  return state([`${Math.floor(waiting.on_time)}%`, met ? "ok" : "bad"], met ? "Meets the objective" : "Misses the objective");
}

function limits(name, options) {
  return options.length ? h("div", { class: "figures-table optional-end" }, table(name, ["maxRunners", "On time", "Worst day", "p95", "Job-minutes", "Runner hours"], options.map((option) => [
    label(option.max_runners, option), onTime(option), option.worst_day === null ? null : `${Math.floor(option.worst_day)}%`,
    `~${span(option.waiting.p95)}`, amount(option.waiting.job_minutes), amount(option.runner_hours),
  ]))) : null;
}

function warm(options) {
  const priced = options[0].cost !== null;
  return h("div", { class: "figures-table" }, table("Warm runners", ["minRunners", "On time", "Mean wait", "Job-minutes", "Runner hours", ...(priced ? ["Cost"] : [])], options.map((option) => [
    label(option.min_runners, option), onTime(option), `~${span(option.waiting.mean)}`, amount(option.waiting.job_minutes), amount(option.runner_hours),
    ...(priced ? [money(option.cost)] : []),
  ])));
}
