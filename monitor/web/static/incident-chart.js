// The chart of an incident: queued and running jobs, with its switches and re-runs as numbered marks.

import { resource } from "./api.js";
import { cardWidth, chart, countAxis, key, timeAt } from "./chart.js";
import { cursorOf, moment } from "./cursor.js";
import { h } from "./dom.js";
import { quiet } from "./parts.js";
import { clock, span } from "./time.js";
import { SWITCH, listed } from "./words.js";

const JOBS = [
  { field: "queued", shape: "area", name: "queued", label: "Queued" },
  { field: "running", shape: "area", name: "main", label: "Running" },
];
const MARK_WIDTH = 30;
const MOST_LISTED = 20;

/** Return the chart of an incident's record; a sentence while there is none. */
export function incidentChart({ id, state, started_at: start, duration }) {
  const { data, error } = resource(`/api/v1/incidents/${id}/series`, 15);
  const cursor = cursorOf(data);
  const known = (field) => data.points.map((point) => point[field]).filter((value) => value !== null);
  if (!data) return h("p", { class: "quiet" }, error ? `Can't load the chart: ${error}.` : "Loading the chart…");
  if (!JOBS.some(({ field }) => known(field).length)) return h("p", { class: "quiet" }, "There are no job counts for this period.");
  const peak = (field) => Math.max(0, ...known(field));
  const width = cardWidth(document.querySelector("article.incident"));
  const events = eventsOf(data);
  return h("figure", { class: "incident-chart", "data-key": "chart" },
    h("figcaption", {}, h("h2", {}, "Jobs"), cursor ? quiet(moment(cursor.at)) : null, h("span", { class: "legend" },
      JOBS.map(({ field, name, label }) => key(`series-${name}`, label, cursor ? h("strong", {}, cursor[field] ?? "no data") : null)))),
    chart(data, {
      width, height: 200, layers: JOBS, cursor, axis: countAxis(Math.max(peak("queued"), peak("running"))),
      bands: [{ from: start, to: state === "ongoing" ? data.until : start + duration, name: "incident" }], marks: numbered(events, data, width), labelWidth: 0,
      description: `Jobs during the incident. Peaks: ${JOBS.map(({ field, label }) => `${label} ${known(field).length ? peak(field) : "no data"}`).join(", ")}. Use the arrow keys to read values.`,
    }),
    events.length ? h("ol", { class: "legend marks", "aria-label": "Marks" }, events.slice(0, MOST_LISTED).map(({ at, text, href }, index) =>
      h("li", {}, h("strong", {}, index + 1), " ", h("a", { href }, text), ` ${clock(at, true)}`))) : null,
    h("p", { class: "legend" }, key("band-incident", "Jobs affected"), quiet(`Times are in UTC. Counts are the peak per ${span(data.step)} interval, and the number of queued jobs is a lower bound.`)));
}

/** Return the switches and re-runs, oldest first. */
function eventsOf({ marks, reruns }) {
  const where = ({ kind, source, target }) => (target.length ? `${kind === "drill" ? "on" : "to"} ${listed(target, 2)}` : `in ${listed(source, 2)}`);
  return [
    ...marks.map((mark) => ({ at: mark.at, text: `${SWITCH[mark.kind] ?? mark.kind} ${where(mark)}`, href: `/switches/${encodeURIComponent(mark.switch)}` })),
    ...reruns.map((at) => ({ at, text: "Re-run", href: "#re-runs", name: "rerun" })),
  ].sort((one, other) => one.at - other.at);
}

/** Give each event its number. Those that are too close for two labels share one, such as 2-4. */
function numbered(events, series, width) {
  const near = timeAt(series, width, MARK_WIDTH) - timeAt(series, width, 0);
  const marks = events.map(({ at, name }) => ({ at, name }));
  let first = 0;
  marks.forEach(({ at }, index) => {
    if (at - marks[first].at > near) first = index;
    marks[first].label = first === index ? `${index + 1}` : `${first + 1}-${index + 1}`;
  });
  return marks;
}
