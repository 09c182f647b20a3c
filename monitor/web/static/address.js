// The address holds the view and its options, so that every state of the page can be shared.

import { redraw } from "./api.js";

function decoded(text) {
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}

/** Return the view of a path, and the pool, incident or switch that it is about. */
export function route(path = location.pathname) {
  const [, first, ...rest] = path.split("/");
  const name = decoded(rest.join("/"));
  if (first === "pools") return { view: "pool", name };
  if (first === "incidents" && name) return { view: "incident", name };
  if (first === "switches") return { view: "switch", name };
  return { view: first || "overview", name };
}

/** Return the id of the element that the address points at. */
export function target() {
  return decoded(location.hash.slice(1));
}

export function option(name) {
  return new URLSearchParams(location.search).get(name) ?? "";
}

/** Return the current address with other options; empty ones are removed. */
export function withOptions(options) {
  const query = new URLSearchParams(location.search);
  for (const [name, value] of Object.entries(options)) {
    if (value) query.set(name, value);
    else query.delete(name);
  }
  return location.pathname + (String(query) ? `?${query}` : "");
}

/** Change options. What is typed in one go is one step in the browser's history. */
export function setOptions(options, typing = false) {
  history[typing && history.state?.typing ? "replaceState" : "pushState"]({ typing }, "", withOptions(options));
  redraw();
}

/** Rewrite `/#pool/NAME`, `/#cluster/NAME` and `/#switch/ID`, which notifications link to, to their views. */
export function followFragment() {
  const [, kind, name] = /^#(pool|cluster|switch)\/(.+)$/.exec(location.hash) ?? [];
  if (location.pathname !== "/" || !kind) return;
  const paths = { pool: `/pools/${name}`, cluster: `/clusters${location.hash}`, switch: `/activity${location.hash}` };
  history.replaceState(null, "", paths[kind]);
}
