// The cursor that the charts of a view share. It follows the pointer or the arrow keys.

import { redraw } from "./api.js";
import { timeAt } from "./chart.js";
import { clock, day } from "./time.js";

let series = null;
let cursorAt = null;

/** Make this the series that the view's charts show, and return its selected point, if any. */
export function cursorOf(shown) {
  series = shown;
  return series?.points.find((point) => point.at === cursorAt);
}

/** Return the time of a point, with seconds if the series is that fine. */
export function moment(at) {
  return `${day(at)}, ${clock(at, series.step < 60)} UTC`;
}

function select(point) {
  if ((point?.at ?? null) === cursorAt) return;
  cursorAt = point?.at ?? null;
  redraw();
}

/** The usage view's chart has no cursor. */
function plotOf(element) {
  return element.closest?.(":is(.view-pool, .view-incident) .plot");
}

function pointed(event) {
  const plot = plotOf(event.target);
  if (!plot) return document.activeElement.matches(".plot") || select(null);
  const box = plot.getBoundingClientRect();
  const at = timeAt(series, box.width, event.clientX - box.left);
  return select(series.points.find((point) => point.at <= at && at < point.at + series.step));
}

document.addEventListener("pointermove", pointed);
document.addEventListener("pointerdown", pointed);
document.addEventListener("keydown", (event) => {
  const move = { ArrowLeft: -1, ArrowRight: 1, Home: -Infinity, End: Infinity }[event.key];
  if (!move || event.altKey || event.metaKey || !plotOf(event.target)) return;
  event.preventDefault();
  const { points } = series;
  const index = points.findIndex((point) => point.at === cursorAt);
  select(points[Math.max(0, Math.min(points.length - 1, (index < 0 ? points.length : index) + move))]);
  const values = [...event.target.closest("figure").querySelectorAll("figcaption .legend > span")].map((item) => item.textContent);
  document.dispatchEvent(new CustomEvent("announce", { detail: `${moment(cursorAt)}: ${values.join(", ")}` }));
});
