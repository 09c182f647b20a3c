// The runner pipeline of each of a pool's scale sets: one bar for each step, and the step that loses work.

import { h } from "./dom.js";
import { card, missing, quiet, sign } from "./parts.js";

const STEPS = [
  ["queued", "Jobs queued", "Jobs that are known to be waiting for a runner"],
  ["requested", "Requested", "Runners that the listener has asked for, including minRunners"],
  ["created", "Created", "Runners that have a pod"],
  ["scheduled", "Scheduled", "Runners whose pod has a node"],
  ["running", "Running", "Runners whose container is running on a node that is ready"],
  ["online", "Online", "Runners that are connected to GitHub"],
  ["busy", "Busy", "Runners that have a job"],
];
const MOST_WITHOUT_GAP = 4;

/** Return the card with every scale set that has a problem, and the first few others that are in use. */
export function pipelines({ members }) {
  const known = members.filter((member) => member.pipeline);
  const troubled = known.filter(({ pipeline }) => pipeline.gap || pipeline.unready_nodes || pipeline.dead_runners);
  const others = known.filter((member) => !troubled.includes(member) && (member.wanted !== "shut" || member.pipeline.requested || member.pipeline.queued));
  const shown = [...troubled, ...others.slice(0, MOST_WITHOUT_GAP)];
  if (!shown.length) return null;
  const note = others.length > MOST_WITHOUT_GAP ? quiet(`${shown.length} of ${members.length} clusters`) : null;
  return card("Runner pipeline", note, shown.map((member) => scaleSet(member, members.length > 1)));
}

function scaleSet({ name, cluster, pipeline }, named) {
  const { gap, unready_nodes: nodes, dead_runners: dead } = pipeline;
  const most = Math.max(1, ...STEPS.map(([key]) => pipeline[key] ?? 0));
  return h("div", { class: "card-body pipeline", "data-key": `pipeline/${name}` },
    named ? h("h3", {}, cluster) : null,
    h("ol", { "aria-label": `Steps in ${cluster}` }, STEPS.map(([key, label, meaning]) =>
      h("li", { class: key === gap?.step ? "gap" : key, title: meaning },
        quiet(label), " ",
        h("strong", {}, pipeline[key] ?? missing("Unknown"), key === gap?.step ? [" ", sign("warn"), h("span", { class: "hidden" }, "Work is lost here")] : null),
        h("progress", { max: most, value: pipeline[key] ?? 0, "aria-hidden": "true" })))),
    [gap?.sentence, nodes, dead].filter(Boolean).map((text) => h("p", {}, sign("warn"), " ", text)),
    (gap?.evidence ?? []).map((line) => h("p", {}, h("code", {}, line))));
}
