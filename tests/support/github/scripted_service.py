"""An Actions service on scripted answers, in the shapes of ``actions/scaleset`` (types.go, client_test.go)."""

import jwt
from support.github.scripted import TOKEN_VARIABLE, Answer, ScriptedClient, bench, reply

from monitor.model.github import ServiceScaleSet, ServiceStatistics
from monitor.model.settings import GitHubAccess
from monitor.model.urls import GitHubUrl

TICKET = "POST /orgs/acme/actions/runners/registration-token"
REGISTER = "POST /actions/runner-registration"
GROUPS = "GET /tenant/123/_apis/runtime/runnergroups/"
SETS = "GET /tenant/123/_apis/runtime/runnerscalesets"
ONE = f"{SETS}/7"
MOVE = "PATCH /tenant/123/_apis/runtime/runnerscalesets/7"
PLACE = "https://pipelines.example/tenant/123/"
TYPES = "GitHub.Actions.Runtime.WebApi"
SET = {
    "id": 7,
    "name": "arc-linux",
    "runnerGroupId": 2,
    "runnerGroupName": "arc-eu",
    "labels": [{"type": "System", "name": "arc-linux"}],
    "RunnerSetting": {"disableUpdate": True},
    "createdOn": "2026-05-05T08:00:00.123Z",
    "runnerJitConfigUrl": "https://pipelines.example/x",
    "statistics": {
        "totalAvailableJobs": 1,
        "totalAcquiredJobs": 2,
        "totalAssignedJobs": 5,
        "totalRunningJobs": 3,
        "totalRegisteredRunners": 4,
        "totalBusyRunners": 3,
        "totalIdleRunners": 1,
    },
}
EXPECTED = ServiceScaleSet(
    7,
    "arc-linux",
    2,
    "arc-eu",
    ServiceStatistics(assigned=5, running=3, registered=4, busy=3, idle=1, available=1, acquired=2),
    ("arc-linux",),
)


def failed(status: int, kind: str, message: str = "told", *, bom: bool = False) -> Answer:
    body = f'{{"typeName":"{TYPES}.{kind}, {TYPES}","message":"{message}","errorCode":0}}'.encode()
    return reply((b"\xef\xbb\xbf" if bom else b"") + body, status, activityid="act-1")


def admitted(scene: ScriptedClient, lasts: float = 3600.0, place: str = PLACE) -> Answer:
    def answer(request: object) -> object:
        number = len(scene.github.asked(REGISTER))
        ends = scene.clock.at - scene.github.skew + lasts
        token = jwt.encode({"exp": int(ends), "n": number}, "a" * 32, algorithm="HS256")
        return reply({"url": place, "token": token})(request)  # type: ignore[arg-type]

    return answer  # type: ignore[return-value]


def ready(*, url: str = "https://github.com/acme", on: bool = True, place: str = PLACE) -> ScriptedClient:
    parsed = GitHubUrl.parse(url)
    scene = bench(access=GitHubAccess("main", parsed, token_env=TOKEN_VARIABLE, actions_service=on))
    prefix = "/api/v3" if not parsed.hosted else ""
    scene.github.on(
        TICKET.replace(" ", f" {prefix}"), reply({"token": "AREGTICKET", "expires_at": "2027-01-01T00:00:00Z"}, 201)
    )
    scene.github.on(REGISTER.replace(" ", f" {prefix}"), admitted(scene, place=place))
    scene.github.on(GROUPS, reply({"count": 1, "value": [{"id": 2, "name": "arc-eu", "size": 0}]}))
    scene.github.on(SETS, reply({"count": 1, "value": [SET]}))
    scene.github.on(ONE, reply(SET))
    scene.github.on(MOVE, reply(SET, activityid="act-9"))
    return scene
