// Reads the daemon's API. Views read from here, and are redrawn when something new has arrived.

import { now, setNow } from "./time.js";

const POLL_MS = 10_000;
const HIDDEN_MS = 60_000;
const RETRY_MS = 10_000;
const MOST_CACHED = 20;

/** The newest status document, and the state of the connection. */
export const feed = { status: null, reachable: true, streaming: false };

const cache = new Map();
let tag = "";
let fetching = false;
let again = false;
let fetchedAt = 0;

export function redraw() {
  document.dispatchEvent(new Event("redraw"));
}

/** Return for how many seconds there was no update; null while the page is current. */
export function silence() {
  if (!feed.status) return null;
  const age = now() - feed.status.at;
  return !feed.reachable || age > 4 * feed.status.cycle + 10 ? age : null;
}

/** Return `{data, error}` as far as loaded, and load it if it is older than `seconds`. */
export function resource(url, seconds, read = (response) => response.json()) {
  const entry = cache.get(url) ?? { data: null, error: "", expires: 0 };
  cache.delete(url);
  cache.set(url, entry);
  if (cache.size > MOST_CACHED) cache.delete(cache.keys().next().value);
  if (Date.now() >= entry.expires) load(url, entry, seconds, read);
  return entry;
}

async function load(url, entry, seconds, read) {
  entry.expires = Infinity;
  try {
    const response = await fetch(url, { cache: "no-store" });
    entry.error = response.ok ? "" : (await response.text()).trim() || `HTTP ${response.status}`;
    if (response.ok) entry.data = await read(response);
  } catch {
    entry.error = "arc-monitor is unreachable";
  }
  entry.expires = Date.now() + (entry.error ? RETRY_MS : seconds * 1000);
  redraw();
}

async function refresh() {
  again = true;
  if (fetching) return;
  fetching = true;
  try {
    while (again) {
      again = false;
      await fetchStatus();
    }
    feed.reachable = true;
  } catch {
    feed.reachable = false;
  }
  fetching = false;
  redraw();
}

async function fetchStatus() {
  fetchedAt = Date.now();
  const response = await fetch("/api/v1/status", { headers: tag ? { "If-None-Match": tag } : {}, cache: "no-store" });
  if (response.status === 304) return;
  if (!response.ok) throw new Error(`HTTP ${response.status}`);
  feed.status = await response.json();
  tag = response.headers.get("ETag") ?? "";
  setNow(feed.status.at + Number(response.headers.get("Age") ?? 0));
}

function listen() {
  const source = new EventSource("/events");
  source.addEventListener("status", () => {
    feed.streaming = true;
    // A hidden tab only shows its title, so it needs fewer updates.
    if (!document.hidden || Date.now() - fetchedAt > HIDDEN_MS) refresh();
  });
  source.onerror = () => {
    feed.streaming = false;
    if (source.readyState === EventSource.CLOSED) setTimeout(listen, 30_000);
  };
}

/** Load the status and keep it current: on each event of the daemon, or by polling if there are none. */
export function connect() {
  document.addEventListener("visibilitychange", () => document.hidden || refresh());
  setInterval(() => feed.streaming || refresh(), POLL_MS);
  refresh();
  listen();
}
