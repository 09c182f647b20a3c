// Time series as SVG. Charts are drawn at their size in pixels, so that text stays readable on a phone.

import { h, svg } from "./dom.js";
import { clock, day, span } from "./time.js";

const LEFT = 44;
const RIGHT = 8;
const TOP = 20;
const BOTTOM = 22;
const HOUR = 3600;
const DURATIONS = [0, 10, 30, 60, 120, 300, 900, 1800, HOUR, 4 * HOUR, 12 * HOUR, 24 * HOUR];
const TIME_STEPS = [60, 120, 300, 600, 900, 1800, ...[1, 3, 6, 12, 24, 48, 120, 240].map((hours) => hours * HOUR)];
const LABEL_WIDTH = 72;
const CARD_PADDING = 34;
const NARROWEST = 200;

/** Return the width of a chart that fills a card, or this `card` if it has a padding of its own. */
export function cardWidth(card = null) {
  const inside = (element) => element.clientWidth - 2 * parseFloat(getComputedStyle(element).paddingLeft);
  return Math.max(NARROWEST, card ? inside(card) : inside(document.getElementById("view")) - CARD_PADDING);
}

/** Return an entry of a legend. */
export function key(name, label, value) {
  return h("span", {}, h("span", { class: `key ${name}` }), label, value ? [" ", value] : null);
}

/** Logarithmic, so that one outage does not flatten the rest of the month. */
function logarithmic(seconds) {
  return Math.log1p(seconds / 10);
}

/** Return a vertical axis for durations up to `most`. */
export function durationAxis(most) {
  const top = DURATIONS.find((value) => value > most || (value === most && most >= HOUR)) ?? most;
  const share = (value) => logarithmic(value) / logarithmic(top);
  const ticks = [top];
  for (const value of DURATIONS.filter((each) => each < top).reverse()) {
    if (!value || (share(ticks.at(-1)) - share(value) > 0.15 && share(value) > 0.15)) ticks.push(value);
  }
  return { share, ticks, label: (value) => (value ? span(value) : "0") };
}

/** Return a vertical axis for counts up to `most`. */
export function countAxis(most) {
  const magnitude = 10 ** Math.floor(Math.log10(Math.max(most / 4, 1)));
  const step = [1, 2, 5, 10].map((factor) => factor * magnitude).find((size) => size * 4 >= most);
  const steps = Math.floor(most / step) + 1;
  const label = (value) => (value >= 1000 ? `${value / 1000}k` : String(value));
  return { share: (value) => value / (steps * step), ticks: Array.from({ length: steps + 1 }, (_, index) => index * step), label };
}

/** Return the time at a horizontal position in a chart of this width. */
export function timeAt(series, width, position) {
  return series.since + ((position - LEFT) / (width - LEFT - RIGHT)) * (series.until - series.since);
}

/**
 * Return a chart of a series.
 *
 * `layers` are `{field, shape, name}` with the shape line, steps, area or bars. `bands` are `{from, to, name}`, `marks` are
 * `{at, label, name}` with labels at least `labelWidth` apart, `threshold` is a value that gets a dashed line, and
 * `cursor` is the selected point. With `daily`, each label names the day below which it stands.
 */
export function chart(series, { width, height, axis, layers, bands, marks, threshold, cursor, description, daily = false, labelWidth = LABEL_WIDTH }) {
  const floor = height - BOTTOM;
  const x = (at) => round(LEFT + Math.min(1, Math.max(0, (at - series.since) / (series.until - series.since))) * (width - LEFT - RIGHT));
  const y = (value) => round(floor - axis.share(value) * (floor - TOP));
  const across = (name, value) => svg("line", { class: name, x1: LEFT, x2: width - RIGHT, y1: y(value), y2: y(value) });
  const upright = (name, at) => svg("line", { class: name, x1: x(at), x2: x(at), y1: TOP - 4, y2: floor });
  const step = TIME_STEPS.find((size) => size >= series.step && x(series.since + size) - LEFT >= LABEL_WIDTH) ?? TIME_STEPS.at(-1);
  const times = [];
  for (let at = Math.ceil(series.since / step) * step; x(at) < width - 24; at += step) times.push(at);
  let labelled = -Infinity;
  return svg("svg", { class: "plot", viewBox: `0 0 ${width} ${height}`, role: "img", tabindex: 0, "aria-label": description },
    bands.map(({ from, to, name }) => svg("rect", { class: `band-${name}`, x: x(from), width: Math.max(2, x(to) - x(from)), y: TOP, height: floor - TOP })),
    axis.ticks.map((value) => [across("grid", value), svg("text", { x: LEFT - 8, y: y(value) + 4, "text-anchor": "end" }, axis.label(value))]),
    times.map((at) => svg("text", { x: x(daily ? at + series.step / 2 : at), y: height - 5, "text-anchor": "middle" }, at % (24 * HOUR) ? clock(at) : day(at))),
    [...layers].reverse().map((layer) => drawLayer(series, layer, x, y)),
    threshold ? across("threshold", threshold) : null,
    marks.map(({ at, label, name }) => {
      const room = label && x(at) - labelled >= labelWidth;
      if (room) labelled = x(at);
      return [upright(name ? `mark mark-${name}` : "mark", at), room ? svg("text", { class: "mark-label", x: Math.min(x(at), width - Math.max(12, labelWidth / 2)), y: 11, "text-anchor": "middle" }, label) : null];
    }),
    cursor ? upright("cursor", cursor.at + series.step / 2) : null);
}

function round(value) {
  return Math.round(value * 10) / 10;
}

function drawLayer({ points, step }, { field, shape, name }, x, y) {
  if (shape === "bars") {
    const bars = points.filter((point) => point[field]).map((point) =>
      `M${x(point.at)} ${y(0)}V${y(point[field])}h${round(Math.max(1.5, x(point.at + step) - x(point.at) - 1))}V${y(0)}z`);
    return svg("path", { class: `bars series-${name}`, d: bars.join("") });
  }
  const runs = unbroken(points.filter((point) => point[field] !== null), (before, point) => point.at - before.at === step)
    .map((run) => run.flatMap((point) => (shape === "steps" ? [0, step] : [step / 2]).map((offset) => [x(point.at + offset), y(point[field])])));
  return [
    shape === "area" ? svg("path", { class: `area series-${name}`, d: runs.map((run) => `${path(run)}V${y(0)}H${run[0][0]}z`).join("") }) : null,
    svg("path", { class: `line series-${name}`, d: runs.map(path).join("") }),
  ];
}

/** Split items where `adjacent` is false. Missing data is a gap, never a line or a zero. */
export function unbroken(items, adjacent) {
  const runs = [];
  for (const item of items) {
    if (runs.length && adjacent(runs.at(-1).at(-1), item)) runs.at(-1).push(item);
    else runs.push([item]);
  }
  return runs;
}

/** The segment of length zero makes a single point visible as a dot. */
function path(run) {
  return `M${run.join("L")}h0`;
}

/** Return hourly queue times as small bars; those above the objective stand out. */
export function sparkline(values, objective) {
  const known = values.filter((value) => value !== null);
  const top = logarithmic(Math.max(objective, ...known));
  const bars = (name, wanted) => svg("path", { class: name, d: values.map((value, index) =>
    (wanted(value) ? `M${index * 4 + 1.5} 20v-${value === null ? 1 : round(2 + (18 * logarithmic(value)) / top)}` : "")).join("") });
  const label = known.length ? `Last 24 hours: up to ${span(Math.max(...known))}` : "No jobs in the last 24 hours";
  return svg("svg", { class: "sparkline", viewBox: `0 0 ${values.length * 4} 20`, role: "img", "aria-label": label },
    bars("none", (value) => value === null), bars("within", (value) => value !== null && value <= objective), bars("above", (value) => value > objective));
}
