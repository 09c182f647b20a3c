"""The end of a page. The table in ``paging`` says when one begins; no other module changes a severity."""

from monitor.model.flow import UNKNOWN_FLOW
from monitor.model.records import JobIncident
from monitor.model.status import Status
from monitor.model.verdict import Severity


class OpenPages:
    """Decides the severity of alerts that are open already. A page does not end before the result is known.

    Attributes:
        incidents: ids of the incidents whose pages must not end yet.
    """

    def __init__(self, status: Status) -> None:
        incidents = status.records.incidents
        self.incidents = {incident.id for incident in incidents if incident.jobs_wait or _may_relapse(incident, status)}
        self._switching = {pool for switch in status.running for pool in switch.pools}

    def severity(self, before: Severity, seen: Severity | None, incident: str, pool: str) -> Severity:
        """Return an open alert's severity. ``seen`` is that of its finding now; None if that is no longer visible."""
        if before is Severity.PAGE and (incident in self.incidents or pool in self._switching):
            return Severity.PAGE
        return seen or Severity.TICKET


def _may_relapse(incident: JobIncident, status: Status) -> bool:
    """Return whether an incident's scale set is being tried again, and has not started a job since its problem.

    A scale set that was closed for a while looks healthy for lack of work. If the page ended then, each failed retry
    would page again.
    """
    # The problem may come back in another pool of the cluster, which then joins the incident.
    for cluster in incident.clusters if incident.open_pools else ():
        for member in status.fleet.members_of(cluster):
            state, flow = status.pools.get(member.pool), status.assessment.flows.get(member.name, UNKNOWN_FLOW)
            if state and flow.untested and state.fence(cluster) is None:
                return True
    return False
