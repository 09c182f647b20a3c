// The charts of a pool.

import { option, withOptions } from "./address.js";
import { resource } from "./api.js";
import { cardWidth, chart, countAxis, durationAxis, key, unbroken } from "./chart.js";
import { cursorOf, moment } from "./cursor.js";
import { h } from "./dom.js";
import { card, empty, quiet } from "./parts.js";
import { span } from "./time.js";
import { ROUTINE, SWITCH, count, percent } from "./words.js";

const RANGES = { hour: "Hour", day: "Day", week: "Week", month: "30 days" };
const FILLS_A_DAY = 6 * 3600;

const QUEUE_TIME = [{ field: "p95", shape: "area", name: "main", label: "95th percentile" }, { field: "p50", shape: "line", name: "second", label: "Median" }];
// If many intervals have no job, lines fall apart into dots. The median comes first, to be drawn on top.
const SPARSE_QUEUE_TIME = QUEUE_TIME.map((layer) => ({ ...layer, shape: "bars" })).reverse();
const JOBS = [
  { field: "running", shape: "area", name: "main", label: "Running" },
  { field: "queued", shape: "line", name: "queued", label: "Queued" },
  { field: "limit", shape: "steps", name: "limit", label: "Limit" },
];
const FAILURES = [{ field: "failed", shape: "bars", name: "failed", label: "Failed" }];

function load(pool, range) {
  return resource(`/api/v1/series?${new URLSearchParams({ pool, range })}`, 60);
}

/** Return the range in the address. Without one, it is the day once the data fills enough of it, and else the hour. */
function range(pool) {
  if (Object.hasOwn(RANGES, option("range"))) return option("range");
  const { points = [], until } = load(pool, "day").data ?? {};
  return points.length && until - points[0].at < FILLS_A_DAY ? "hour" : "day";
}

/** Return the incidents of the range, and at least those of a day. */
export function poolIncidents(pool) {
  return load(pool, range(pool) === "hour" ? "day" : range(pool)).data?.incidents ?? [];
}

export function poolCharts(pool, alone) {
  const { data, error } = load(pool, range(pool));
  const cursor = cursorOf(data);
  const tools = [
    h("span", { class: "quiet grow" }, cursor ? moment(cursor.at) : data ? attainment(data.objective) : null),
    h("nav", { class: "segments", "aria-label": "Period" }, Object.entries(RANGES).map(([name, label]) =>
      h("a", { href: withOptions({ range: name }), "aria-current": name === range(pool) ? "true" : null }, label))),
  ];
  if (!data) return card("History", tools, empty(error ? `Can't load the history: ${error}.` : "Loading…"));
  if (!data.points.length) return card("History", tools, empty("No data for this period yet."));
  return card("History", tools, h("div", { class: "card-body charts" }, charts(data, cursor), notes(data, alone), error ? h("p", { class: "tone-warn" }, `Can't update the history: ${error}.`) : null));
}

function attainment({ achieved, jobs, within, estimated, coverage }) {
  const covered = coverage < 100 ? ` (${percent(coverage)} of the time covered)` : "";
  return achieved === null ? null : `${estimated ? "~" : ""}${percent(achieved)} of ${count(jobs, "job")} started within ${span(within)}${covered}`;
}

function charts(series, cursor) {
  const width = cardWidth();
  const peak = (...layers) => Math.max(0, ...layers.flatMap(({ field }) => series.points.map((point) => point[field] ?? 0)));
  const known = ({ field }) => series.points.some((point) => point[field] !== null);
  const marks = series.marks.filter((mark) => !ROUTINE.has(mark.kind)).map((mark) => ({ at: mark.at, label: SWITCH[mark.kind] ?? mark.kind }));
  const figure = (title, layers, format, options) => h("figure", {},
    h("figcaption", {}, h("h3", {}, title), h("span", { class: "legend" },
      layers.map(({ field, name, label }) => key(`series-${name}`, label, cursor ? h("strong", {}, cursor[field] === null ? "no data" : format(cursor[field])) : null)),
      options.threshold ? key("series-limit", `Objective ${span(options.threshold)}`) : null)),
    chart(series, {
      width, layers, cursor, bands: bands(series), marks: marks.map(({ at }) => ({ at })), ...options,
      description: `${title}. Peaks: ${layers.map((layer) => `${layer.label} ${known(layer) ? format(peak(layer)) : "no data"}`).join(", ")}. Use the arrow keys to read values.`,
    }));
  const { within } = series.objective;
  const sparse = series.points.filter((point) => point.jobs).length < 0.8 * series.points.length;
  return [
    figure("Queue time", sparse ? SPARSE_QUEUE_TIME : QUEUE_TIME, span, { height: 190, axis: durationAxis(Math.max(within, peak(...QUEUE_TIME))), threshold: within, marks }),
    figure("Jobs", JOBS, String, { height: 170, axis: countAxis(peak(...JOBS)) }),
    known(FAILURES[0]) ? figure("Failed jobs", FAILURES, String, { height: 120, axis: countAxis(peak(...FAILURES)) })
      : h("div", {}, h("h3", {}, "Failed jobs"), h("p", { class: "quiet" }, "Job failures aren't being tracked. To track them, enable webhooks or listener metrics.")),
  ];
}

function bands({ points, step, incidents, until }) {
  const overflows = unbroken(points.filter((point) => point.overflow), (before, point) => point.at - before.at === step);
  return [
    ...overflows.map((run) => ({ from: run[0].at, to: run.at(-1).at + step, name: "overflow" })),
    ...incidents.map((item) => ({ from: item.started_at, to: item.ended_at ?? until, name: "incident" })),
  ];
}

function notes(series, alone) {
  return h("p", { class: "legend" }, alone ? null : key("band-overflow", "Overflow"), key("band-incident", "Incident"), alone ? null : key("key-mark", "Switch"),
    quiet(`Times are in UTC. Job counts are the peak per ${span(series.step)} interval. Queue times are rounded up${series.estimated ? " and partly estimated" : ""}.`));
}
