// The lost jobs and longest waits of a pool or a repository, from the job log.

import { resource } from "./api.js";
import { h } from "./dom.js";
import { card, command, empty, external, quiet } from "./parts.js";
import { span, stamp } from "./time.js";
import { capital, sentence } from "./words.js";

const SHOWN = 5;
const PARTS = {
  limit: "at maxRunners", arc: "waiting for ARC", admission: "waiting for pod admission", node: "waiting for a node",
  start: "for image and start", connect: "connecting", job_pod: "waiting for its job pod",
};

export function poolJobs(pool) {
  return jobCards({ pool, since: "7d" });
}

function quoted(word) {
  return /^[\w./-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`;
}

export function jobCards(filter) {
  const { pool, repository, since } = filter;
  const load = (query) => resource(`/api/v1/jobs?${new URLSearchParams({ ...filter, limit: SHOWN, ...query })}`, 120);
  const [lost, longest] = [load({ outcome: "lost" }), load({ order: "longest-wait" })];
  const selection = [pool && quoted(pool), repository && `--repository ${quoted(repository)}`].filter(Boolean).join(" ");
  return h("div", { class: "side-by-side", "data-key": "jobs" },
    card("Lost jobs", repository ? null : quiet("Last 7 days"), list(lost, "No lost jobs were recorded.", (job) => sentence(capital(job.cause.replaceAll("-", " ")))),
      lost.data?.next ? h("p", { class: "row" }, command(`arc-monitor history --jobs ${selection} --outcome lost --since ${since}`)) : null,
      lost.data?.notes.length ? h("p", { class: "quiet footnote" }, lost.data.notes.join(" ")) : null),
    card("Longest queue times", repository ? null : h("a", { href: `/usage?${new URLSearchParams({ pool })}` }, "Show usage"), list(longest, "No queue times were recorded.", waited)));
}

function list({ data, error }, none, detail) {
  if (!data) return empty(error ? `Can't load the jobs: ${error}.` : "Loading…");
  if (!data.jobs.length) return empty(none);
  return h("ul", { class: "rows" }, data.jobs.map((job) => {
    const name = [job.repository ?? "Unknown repository", job.name].filter(Boolean).join(": ");
    return h("li", { class: "row", "data-key": `${job.cluster}/${job.runner}` }, h("div", { class: "row-text" },
      h("p", {}, external(job.url, name) ?? name), h("p", { class: "quiet" }, detail(job), " In ", job.cluster, ", ", stamp(job.ended_at ?? job.at), ".")));
  }));
}

function waited({ queue_seconds: reported, estimated_queue_seconds: estimated, waited: parts }) {
  const seconds = reported ?? estimated;
  const [part, most] = Object.entries(parts).reduce((found, entry) => (entry[1] > found[1] ? entry : found));
  return [h("strong", {}, reported === null ? "~" : "", span(seconds)), PARTS[part] ? `, ${Math.round((100 * most) / seconds)}% of it ${PARTS[part]}.` : "."];
}
