"""One random story: two complete daemons, random faults, and the recovery afterwards."""

import random
from collections.abc import Callable
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from support.chaos.observer import Figures, Observer
from support.e2e.gate_rigs import ScaleSetGroupRig, VariableRig
from support.e2e.rig import AWAY, HOME, Rig
from support.proof.beginnings import FAILURES, RuleViolation
from support.proof.gate_views import GroupView
from support.proof.judged_system import CLUSTERS, POOL, JudgedSystem, RequestOutcome
from support.proof.memory import OneFile, SharedState

from monitor.model.request import Verb
from monitor.model.switch import Phase
from monitor.sim.timeline import SimClock

GITHUB: tuple[tuple[str, dict[str, Any]], ...] = (
    ("github_errors", {}),
    ("github_slow", {"seconds": 12}),
    ("github_rate_limited", {}),
    ("github_rate_limited", {"secondary": True, "status": 429}),
    ("github_unreachable", {}),
    ("status_incident", {}),
    ("conflict_everywhere", {}),
)
GATES = {Rig: "runner-group-access", ScaleSetGroupRig: "scale-set-group", VariableRig: "runs-on-variable"}
TIMEOUT = 3600.0
STEP = 5.0
ANSWERED = 600.0
"""Seconds after which an operator deals with a gate that was closed externally."""

SETTLED = 60.0
"""Seconds for which everything must stay as desired before it counts as converged."""


@dataclass
class Story:
    """One run in one world; deterministic for a given seed and kind of store."""

    folder: Path
    seed: str
    figures: Figures
    rounds: int = 4
    remembers: Callable[[SimClock, float], SharedState] = OneFile
    dice: random.Random = field(init=False)
    cut_off: set[str] = field(default_factory=set)
    slow: dict[str, float] = field(default_factory=dict)

    async def play(self) -> None:
        """Start healthy, and run each round of faults and recovery. A rule violation ends the story early."""
        self.dice = random.Random(self.seed)  # noqa: S311 - dice, not secrets
        order = self.dice.choice(["make-before-break", "make-before-break", "fence-first"])
        kind = self.dice.choice([Rig, Rig, ScaleSetGroupRig, VariableRig])
        if kind is VariableRig:
            order = "make-before-break"  # one write both opens and closes, so the configuration allows no other order
        policy = {"order": order, "max_switches_per_day": 100, "cooldown": "5m"}
        self.system = JudgedSystem(self.folder, policy, kind=kind, remembers=self.remembers)
        self.figures.gates[GATES[kind]] += 1
        self.observer = Observer(self.system.judge, self.figures, POOL)
        began = self.system.clock.now()
        try:
            for name in "ab":
                self.system.start(name)
            await self._run(200.0)
            for _ in range(self.rounds):
                await self._trouble()
                await self._healing()
        except RuleViolation as broken:
            self.observer.broke(broken)
        self.figures.stories += 1
        self.figures.seconds += self.system.clock.now() - began
        self.figures.outcomes.update(f"{one.kind} {one.outcome}" for one in await self.system.switches() if one.outcome)

    async def _run(self, seconds: float) -> None:
        """Run the system, and sample it between cycles."""
        system = self.system
        end = system.clock.now() + seconds
        while system.clock.now() < end:
            await system.run(STEP)
            switches = await system.switches()
            last = max((one.finished_at or system.clock.now() for one in switches), default=0.0)
            held = system.judge.switched_off is not None or any(
                pause.until > system.clock.now() for pause in await system.store.pauses()
            )
            awake = [one for one in system.processes.values() if one.stopped_until <= system.clock.now()]
            self.observer.sample(
                (await system.store.pools()).get(POOL),
                system.clock.now() - last,
                leads=len(awake) == len(system.processes) == len("ab")
                and not self.cut_off
                and not any(self.slow.values()),
                held=held or bool(system.fates),
            )

    async def _trouble(self) -> None:
        for _ in range(self.dice.randint(2, 6)):
            events = EVENTS if self.remembers is OneFile else EVENTS | APART
            name = self.dice.choices(list(events), weights=[weight for weight, _ in events.values()])[0]
            self.figures.events[name] += 1
            self.observer.disturb()
            await events[name][1](self)
            await self._run(self.dice.choice([5.0, 20.0, 60.0, 200.0, 600.0]))

    async def _healing(self) -> None:
        """Clear all faults and act as the operator where one is needed, until GitHub is in the desired state."""
        self._recover()
        await self._converge()
        await self._resume()

    def _recover(self) -> None:
        system = self.system
        system.heal()
        system.fates.clear()
        system.off()
        for name in "ab":
            if name not in system.processes:
                system.start(name)
            system.processes[name].stopped_until = 0.0
            system.memory.cut(name, off=False)
            system.memory.slow_down(name, 0.0)
        self.cut_off.clear()
        self.slow.clear()

    async def _converge(self) -> None:
        system = self.system
        healed, since = system.clock.now(), None
        while system.clock.now() - healed < TIMEOUT:
            await self._run(STEP)
            if (system.clock.now() - healed) % ANSWERED < STEP:
                await self._answer()
            if not await self._as_wanted():
                since = None
            elif since is None:
                since = system.clock.now()
            elif system.clock.now() - since >= SETTLED:
                self.figures.converged.append(since - healed)
                break
        else:
            self.figures.unconverged += 1
            self.figures.violations.append(f"{self.seed}: not as desired {TIMEOUT:.0f}s after healing")

    async def _resume(self) -> None:
        system = self.system
        state = (await system.store.pools()).get(POOL)
        if state is not None and (state.fenced or state.phase is Phase.NEEDS_HUMAN):
            self.figures.for_people += state.phase is Phase.NEEDS_HUMAN
            for cluster in state.fenced:
                await system.ask(Verb.RESUME, f"{POOL}@{cluster}", reason="chaos", force="true")
            await self._run(120.0)
        state = (await system.store.pools()).get(POOL)
        if state is not None and not state.fenced and await self._as_wanted():
            self.observer.edits_stand()

    async def _answer(self) -> None:
        """Act as the operator whom the daemon alerts about an external gate change: revert the change, or accept it."""
        state = (await self.system.store.pools()).get(POOL)
        if state is None or self.system.under_way:
            return
        open_now = self.system.judge.open_clusters()
        for cluster in sorted({*state.open} - {*state.fenced} - open_now):
            self.system.let_in(cluster)
        for cluster in sorted({*state.fenced} & open_now):
            await self.system.ask(Verb.RESUME, f"{POOL}@{cluster}", reason="chaos", force="true")

    async def _as_wanted(self) -> bool:
        """Return whether no switch runs and GitHub has the desired gates, with one open, or an operator is needed."""
        system = self.system
        state = (await system.store.pools()).get(POOL)
        if state is None or system.under_way or await system.store.running():
            return False
        open_now = system.judge.open_clusters()
        return state.phase is Phase.NEEDS_HUMAN or (bool(open_now) and open_now >= {*state.open} - {*state.fenced}
                                                     and not open_now & {*state.fenced})  # fmt: skip

    # What can happen.

    async def cluster_fails(self) -> None:
        serving = sorted(self.system.judge.open_clusters()) or list(CLUSTERS)
        cluster = self.dice.choice([*serving, *serving, *CLUSTERS])
        self.system.fault(self.dice.choice(sorted(FAILURES)), cluster)

    async def blinds(self) -> None:
        self.system.fault("api_unreachable", self.dice.choice(CLUSTERS))

    async def github_fails(self) -> None:
        kind, how = self.dice.choice(GITHUB)
        self.system.fault(kind, **how)

    async def heals(self) -> None:
        self.system.heal()

    async def request_lost(self) -> None:
        fates = [self.dice.choice(list(RequestOutcome)) for _ in range(self.dice.randint(1, 3))]
        self.system.fates += [(fate, self.dice.choice([2.0, 9.0, 25.0])) for fate in fates]

    async def killed(self) -> None:
        await self.system.kill(self.dice.choice("ab"))

    async def starts(self) -> None:
        for name in "ab":
            if name not in self.system.processes:
                self.system.start(name)
                self.system.memory.cut(name, off=name in self.cut_off)
                self.system.memory.slow_down(name, self.slow.get(name, 0.0))

    async def frozen(self) -> None:
        if self.system.processes:
            self.system.stop(self.dice.choice(sorted(self.system.processes)), self.dice.choice([15.0, 65.0, 200.0]))

    async def edited(self) -> None:
        if not isinstance(self.system.judge.gate_view, GroupView):
            return  # the other gates have no access list to lose a repository from
        github = self.system.world.github
        repository = github.add_repository(f"theirs-{len(github.repositories)}")
        self.system.edit(self.dice.choice(CLUSTERS), repository=repository.id)
        self.observer.edited(repository.id)

    async def reverted(self) -> None:
        cluster = self.dice.choice(CLUSTERS)
        self.observer.reverted(self.system.groups.group(cluster).repositories)
        self.system.revert(cluster)

    async def asked(self) -> None:
        to = self.dice.choice([HOME, AWAY])
        verb = self.dice.choice([Verb.SWITCHOVER, Verb.FAILOVER, Verb.DRAIN, Verb.RESUME, Verb.PAUSE])
        if verb in {Verb.DRAIN, Verb.RESUME}:
            await self.system.ask(verb, f"{POOL}@{to}", reason="chaos")
        elif verb is Verb.PAUSE:
            await self.system.ask(verb, POOL, reason="chaos", until=str(self.system.clock.now() + 120.0))
        else:
            await self.system.ask(verb, POOL, to=to, reason="chaos")

    async def store_goes(self) -> None:
        """Cut one replica off from the store, or reconnect it if it was cut off."""
        name = self.dice.choice("ab")
        self.cut_off ^= {name}
        self.system.memory.cut(name, off=name in self.cut_off)

    async def store_slows(self) -> None:
        """Delay each of one replica's store requests by a second or two, or remove the delay if it had one."""
        name = self.dice.choice("ab")
        self.slow[name] = 0.0 if self.slow.get(name) else self.dice.choice([1.0, 2.0])
        self.system.memory.slow_down(name, self.slow[name])

    async def moved_by_hand(self) -> None:
        """Kill both replicas during a switch, restore the gates by hand, and restart the replicas hours later."""
        system = self.system
        serving = system.judge.open_clusters()
        if not isinstance(system.judge.gate_view, GroupView) or len(serving) != 1 or system.under_way:
            return
        system.heal()
        system.fates.clear()
        (home,), (away,) = serving, {*CLUSTERS} - serving
        await system.ask(Verb.SWITCHOVER, POOL, to=away, reason="chaos", force="true")

        async def between() -> bool:
            running = await system.store.running()
            return bool(running) and running[0].phase is Phase.VERIFYING and system.judge.open_clusters() == {away}

        if not await system.run_until(between, 60.0):
            return
        for name in "ab":
            await system.kill(name)
        system.let_in(home)
        self.observer.reverted(system.groups.group(away).repositories)
        system.shut(away)
        system.clock.advance(self.dice.choice([1800.0, 6 * 3600.0]))
        system.judge.by_hand = True
        await self.starts()
        self.figures.events["an old switch met work done by hand"] += 1
        for _ in range(40):
            await self._run(STEP)
            if system.judge.open_clusters() != {home}:
                self.figures.overruled += 1
                self.figures.violations.append(f"{self.seed}: a pool that a person had put back to {home} was moved")
                break
        system.judge.by_hand = False

    async def switched_off(self) -> None:
        self.system.off("chaos")

    async def switched_on(self) -> None:
        self.system.off()


EVENTS = {
    "a cluster fails": (30, Story.cluster_fails),
    "a cluster's API goes dark": (6, Story.blinds),
    "GitHub fails": (10, Story.github_fails),
    "all is healed": (8, Story.heals),
    "requests are lost, late or the last": (14, Story.request_lost),
    "a replica is killed": (10, Story.killed),
    "a replica starts": (10, Story.starts),
    "a replica is frozen": (6, Story.frozen),
    "an administrator edits": (8, Story.edited),
    "Terraform reverts": (6, Story.reverted),
    "a person gives a command": (10, Story.asked),
    "a person finishes by hand what was cut short": (4, Story.moved_by_hand),
    "the kill switch goes on": (2, Story.switched_off),
    "the kill switch goes off": (4, Story.switched_on),
}

APART = {
    "a replica is cut off from the store, or no more": (8, Story.store_goes),
    "a replica's store is slow, or no more": (8, Story.store_slows),
}
"""Additional events for a remote store, to which each replica has its own connection."""
