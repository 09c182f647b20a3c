"""The rules of switching: S for safety, L for liveness.

``judge.py`` checks every request to GitHub and every stored record against them, without the daemon's own view. S19,
S20, S22 and the liveness rules are checked by the stories in ``stories.py`` and ``story_rules.py``. S4 and S8 hold for
requests that take effect within their timeout; a later one is detected and corrected (``test_late_requests.py``).
"""

RULES = {
    "S1": "A pool's desired state changes only with a new epoch, also in a rollback and at the end of a drill.",
    "S2": "Epochs grow by one and never decrease.",
    "S3": (
        "Every write belongs to a stored switch of the current epoch, a fence, or the correction of a late "
        "request. The gate was copied first."
    ),
    "S4": "No request closes the last open gate, except with `fence-first` or `--force`.",
    "S5": (
        "A switch adds to an access list only repositories in its scope or earlier entries, and removes only "
        "repositories in its scope."
    ),
    "S6": "A pool has one running switch at most.",
    "S7": "A request is sent only if the lease in the shared store outlasts the request.",
    "S8": "A request from an older epoch never takes effect after one from a newer epoch.",
    "S9": "Automatic writes wait until `quiet_start` is over.",
    "S10": (
        "No automatic switch begins while every region is down, except to the last resort, while GitHub is "
        "unhealthy, or after a clock jump. GitHub's status page does not hold back reopening."
    ),
    "S11": (
        "A failover starts only after the source itself has been failing continuously for `confirm_after`, or "
        "half of that if its runners usually start quickly. After the failure ends, its effects still count while "
        "jobs are queued there and none has started."
    ),
    "S12": (
        "A target has no visible problem and no fence that keeps it closed. If the pool has a last resort and no "
        "standby, a recovered member is a target despite its fence."
    ),
    "S13": (
        "No automatic switch begins while every cluster has the same problem, or right after another region "
        "failed over, except to the last resort and for reopening."
    ),
    "S14": (
        "Automatic switches respect cool-down, daily budget and the number allowed at once. Failbacks do not use "
        "up the budget for a failover, and a switch whose target fails is reversed without waiting. Switches to "
        "and from the last resort have no limits."
    ),
    "S15": (
        "An automatic failback needs a policy that enables it, the end of the cool-down, a member that was "
        "healthy for long enough, and no earlier failed failback, except with `serve: all`. From the last resort "
        "it needs a ready member."
    ),
    "S16": (
        "Nothing is written while the kill switch is on. A pause or another mode stops automatic writes, except "
        "the one that opens the target of a `fence-first` switch."
    ),
    "S17": (
        "An automatic switch never replaces an operator's running switch, which ends automatically if its target "
        "fails. Missing evidence, rate limits and pauses do not block an operator."
    ),
    "S18": "History only grows, and records the end of each switch once, in epoch order.",
    "S19": "A dry run starts nothing and sends nothing.",
    "S20": "The same observations lead to the same decision, in any order.",
    "S21": (
        "Recovery alone opens nothing. A member that the daemon fenced opens by a failback, or by an overflow "
        "while the open members don't keep up. An operator's fence stays until an operator or the policy lifts "
        "it."
    ),
    "S22": "A new configuration changes no desired state and starts no switch, at a start or a reload.",
    "S23": (
        "No request closes the last open gate of a pool that runs jobs, unless an operator forced it after arc- "
        "monitor had named the pool."
    ),
    "S24": (
        "An overflow or load shedding changes neither the active member nor a fence, starts only where every pool "
        "allows it and jobs need it, does not flap, and never leaves only a cluster that is down."
    ),
    "L1": "If a single region fails, its pools fail over within the worst case that `arc-monitor check` prints.",
    "L2": "Every switch ends or waits for an operator.",
    "L3": "If the leader crashes, another replica leads.",
    "L4": "Once the gates are in the desired state, nothing more is written.",
    "L5": "An outage shorter than the confirmation time causes no failover.",
    "L6": "No pool stays in phase `suspect`.",
    "L7": "Status and metrics show what blocks a switch in the same cycle.",
    "L8": "A daemon that lost visibility recovers without a restart.",
}
