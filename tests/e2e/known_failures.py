"""Scenario files that the daemon gets wrong, and how. One that passes fails its test until it is removed here."""

KNOWN_FAILURES: dict[str, str] = {
    "K1": "queued jobs of a repository that is no sentinel are not noticed",
    "K1b": "an unreachable cluster without known jobs never leads to a page",
    "K2": "a slow image pull is taken for an outage",
    "K2b": "a cold standby is paged for",
    "K3": "ghost jobs cause a page and a failover",
    "K4": "the pool fails over to a smaller standby",
    "K5": "a full pool next to an idle standby is only a ticket",
    "K5a": "the standby is not opened for a full pool",
    "K6": "a pool is never full while runners are replaced",
    "K7": "two of four regions count as everywhere",
    "K8": "one broken repository pages the cluster team",
    "K9": "jobs stranded in the old region are charged to the new one",
    "K10": "queued jobs are charged to the healthy cluster, and idle pools hold up the switch",
    "K11": "the busy runners of another scale set make a stalled pool look full",
    "K11a": "AllBusy is not found in a shared runner group",
    "K13": "another namespace's controller makes the standby not ready",
    "K14": "what one pool shows of a cluster is not used for its neighbours",
    "K15": "runners on a lost node count as running",
    "K16": "a member without work counts as healthy again",
    "K17": "the standby waits until GitHub shows dead runners as offline",
}
