// Times and durations. All instants are the daemon's; the browser's clock only measures the age of the document.

import { h } from "./dom.js";

const MONTHS = ["Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"];

let documentAt = 0;
let receivedAt = 0;

/** Take the daemon's time from a new document. */
export function setNow(at) {
  documentAt = at;
  receivedAt = performance.now();
}

/** Return the daemon's current time, estimated from the last document. */
export function now() {
  return documentAt + (performance.now() - receivedAt) / 1000;
}

/** Return a rounded duration: 45s, 27m, 3h 50m, 8d. */
export function span(seconds) {
  const whole = Math.max(0, Math.round(seconds));
  const minutes = Math.floor(whole / 60);
  if (whole < 120 && whole !== 60) return `${whole}s`;
  if (minutes < 60) return `${minutes}m`;
  if (minutes < 48 * 60) return `${Math.floor(minutes / 60)}h${minutes % 60 ? ` ${minutes % 60}m` : ""}`;
  return `${Math.floor(whole / 86400)}d`;
}

/** Return the time of day in UTC: 08:15, or 08:15:30. */
export function clock(at, withSeconds = false) {
  return new Date(at * 1000).toISOString().slice(11, withSeconds ? 19 : 16);
}

/** Return the day in UTC: Jan 15. */
export function day(at) {
  const date = new Date(at * 1000);
  return `${MONTHS[date.getUTCMonth()]} ${date.getUTCDate()}`;
}

/** Return an age or a countdown. A time that `isDue` never reads as past. */
function relative(at, isDue = false) {
  const distance = now() - at;
  if (isDue && distance > -1.5) return "now";
  if (Math.abs(distance) < 1.5) return "just now";
  return distance > 0 ? `${span(distance)} ago` : `in ${span(-distance)}`;
}

/** Return a relative time that keeps itself up to date, or `missing` if there is none. */
export function when(at, missing = "unknown") {
  if (at === null || at === undefined) return missing;
  const date = new Date(at * 1000).toISOString();
  return h("time", { datetime: date, title: date, "data-at": at }, relative(at));
}

/** Return an absolute time, to compare with logs. */
export function stamp(at) {
  return h("time", { datetime: new Date(at * 1000).toISOString() }, `${day(at)}, ${clock(at)} UTC`);
}

/** Return a future time; once it has passed, it reads "now". */
export function due(at) {
  const element = when(Math.max(at, now()));
  element.dataset.due = at;
  element.textContent = relative(at, true);
  return element;
}

/** Update every relative time on the page. */
export function tick() {
  for (const element of document.querySelectorAll("time[data-at]")) {
    const text = relative(Number(element.dataset.at), "due" in element.dataset);
    if (element.textContent !== text) element.textContent = text;
  }
}
