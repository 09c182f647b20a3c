// The overview: problems first, then one row for each pool.

import { silence } from "./api.js";
import { checklistPreview } from "./checklist.js";
import { conflictsPreview } from "./conflicts.js";
import { h } from "./dom.js";
import { openIncidents } from "./incidents.js";
import { jobField } from "./job.js";
import { notices } from "./notices.js";
import { card, enabled } from "./parts.js";
import { poolTable } from "./pool-table.js";
import { summary } from "./summary.js";
import { thisWeek } from "./usage.js";

const INCIDENTS_SHOWN = 6;

export function overview(status) {
  const { incidents, mitigated } = status.overview;
  const more = incidents.length > INCIDENTS_SHOWN ? `All ${incidents.length} open incidents` : "All incidents";
  const week = enabled("history") ? thisWeek() : null;
  return [
    silence() === null ? summary(status) : null,
    incidents.length ? card("Open incidents", h("a", { href: "/incidents" }, more), openIncidents(status, incidents.slice(0, INCIDENTS_SHOWN))) : null,
    mitigated.length ? card("Mitigated incidents", incidents.length ? null : h("a", { href: "/incidents" }, more), openIncidents(status, mitigated.slice(0, INCIDENTS_SHOWN))) : null,
    conflictsPreview(status),
    h("div", { class: "side-by-side", "data-key": "side-by-side" }, checklistPreview(status), notices(status)),
    enabled("explain") ? jobField() : null,
    incidents.length || mitigated.length ? [poolTable(status), week] : [week, poolTable(status)],
  ];
}
