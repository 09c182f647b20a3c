// Building blocks that the views share.

import { h } from "./dom.js";
import { due } from "./time.js";

const SIGNS = { ok: "✓", warn: "!", bad: "✕", busy: "→", blind: "?", idle: "–" };
const COMMAND = /^(?:GH_HOST=|(?:kubectl|helm|gh|arc-monitor|curl) )/;
const ENDS_IN_COMMAND = /^(.*: )((?:GH_HOST=|(?:kubectl|helm|gh|arc-monitor|curl) )[^,]*[^,.])$/;

/** Return whether the daemon has an optional feature on: `act`, `explain` or `history`. */
export function enabled(feature) {
  return document.body.dataset.features.split(" ").includes(feature);
}

/** Return the symbol of a tone, so that colour never stands alone. */
export function sign(tone) {
  return h("span", { class: `sign tone-${tone}`, "aria-hidden": "true" }, SIGNS[tone]);
}

/** Return a label with its symbol. */
export function state([label, tone], title) {
  return h("span", { class: `state tone-${tone}`, title }, sign(tone), label);
}

/** Return a label on a tinted background. */
export function badge([label, tone = "idle"]) {
  return h("span", { class: `badge tone-${tone}` }, label);
}

export function quiet(...content) {
  return h("span", { class: "quiet" }, content);
}

/** Return a dash that stands for a missing value. */
export function missing(meaning = "No data") {
  return h("span", { class: "quiet", title: meaning }, h("span", { "aria-hidden": "true" }, "–"), h("span", { class: "hidden" }, meaning));
}

export function empty(...content) {
  return h("p", { class: "empty" }, content);
}

/** Return the heading of a view. */
export function heading(title, description, ...aside) {
  return h("header", { class: "view-head" }, h("div", {}, h("h1", {}, title), h("p", { class: "quiet" }, description)), aside);
}

/** Return a titled panel; `tools` stand next to the title. */
export function card(title, tools, ...content) {
  return h("section", { class: "card", "aria-label": title, "data-key": `card:${title}` },
    h("header", { class: "card-head" }, h("h2", {}, title), tools), content);
}

/** Return a row of key figures, each as [name, value, note]. */
export function figures(items) {
  return h("dl", { class: "figures", "data-key": "figures" }, items.map(([name, value, note]) =>
    h("div", {}, h("dt", {}, name), h("dd", {}, h("span", { class: "figure" }, value), h("span", { class: "quiet" }, note)))));
}

/** Return a list of [name, value]; entries that are null are left out. */
export function facts(items) {
  return h("dl", { class: "facts" }, items.filter(Boolean).map(([name, ...value]) => h("div", {}, h("dt", {}, name), h("dd", {}, value))));
}

/** Return a small table that scrolls sideways if it must. The first cell of each row is its header. */
export function table(name, columns, rows) {
  return h("div", { class: "scroll", tabindex: 0, role: "group", "aria-label": name }, h("table", {},
    h("thead", {}, h("tr", {}, columns.map((column) => h("th", { scope: "col" }, column)))),
    h("tbody", {}, rows.map(([first, ...rest]) => h("tr", {}, h("th", { scope: "row" }, first), rest.map((cell) => h("td", {}, cell ?? missing())))))));
}

/** Return a disclosure whose content is built only while it is open. */
export function fold(key, summary, content, attributes = {}) {
  const open = document.getElementById(key)?.open;
  return h("details", { id: key, "data-key": key, ...attributes }, h("summary", {}, summary), open ? h("div", { class: "inside" }, content()) : null);
}

/** Return a command with a button that copies it. */
export function command(line) {
  return h("span", { class: "command" }, h("code", {}, line), h("button", { type: "button", "data-copy": line, "aria-label": `Copy ${line}` }, "Copy"));
}

/** Return a sentence in which the parts in backticks are commands. */
export function withCommands(text) {
  return text.split("`").map((part, index) => (index % 2 ? command(part) : part));
}

/** Return a text in which the parts in backticks are code. It may quote others, so nothing is offered for copying. */
export function withCode(text) {
  return text.split("`").map((part, index) => (index % 2 ? h("code", {}, part) : part));
}

/** Return what happens next to a pool, with its time. */
export function outlook({ sentence, at }) {
  if (at === null) return withCommands(sentence);
  return [withCommands(sentence.replace(/\.$/, "")), " ", h("strong", {}, due(at)), "."];
}

/** Return the steps of a remedy: sentences, and commands to copy. */
export function hints(items) {
  return items.length ? h("ul", { class: "hints" }, items.map((hint) => h("li", {}, advice(hint)))) : null;
}

function advice(hint) {
  if (COMMAND.test(hint)) return command(hint);
  const [, words, line] = ENDS_IN_COMMAND.exec(hint) ?? [];
  return line ? [words, command(line)] : hint;
}

export function poolPath(name) {
  return `/pools/${encodeURIComponent(name)}`;
}

export function poolLink(name) {
  return h("a", { href: poolPath(name) }, name);
}

export function clusterLink(name) {
  return h("a", { href: `/clusters#cluster/${encodeURIComponent(name)}` }, name);
}

/** Return a link to another site; null unless the address is a web address. */
export function external(url, text) {
  return /^(https?:|\/docs\/runbooks\/)/.test(url ?? "") ? h("a", { href: url }, text) : null;
}

/** Return a link to the Grafana dashboard of a pool or cluster; null without Grafana. */
export function dashboard(status, kind, name) {
  return external(`${status.grafana_url.replace(/\/$/, "")}/d/arc-monitor-${kind}?var-${kind}=${encodeURIComponent(name)}`, "Grafana");
}
