"""Log lines of listeners."""

from monitor.model.kubernetes import ExitCause

FATAL = "2026/01/05 07:37:55 Application returned an error: "
SESSION = "failed to create actions message session client: failed to create message session: "
SERVICE = "https://pipelinesghubeus1.actions.githubusercontent.com/AbCd"
SESSIONS = f"{SERVICE}/_apis/runtime/runnerscalesets/12/sessions?api-version=6.0-preview"

CONFLICT_014 = (
    f'{FATAL}{SESSION}failed to do the session request: request POST {SESSIONS} failed(status="409 Conflict", '
    'activity_id="5fb50b0a-1111-4a4b-8a5c-0dbd5f4f4f21"): unexpected status code 409 Conflict: '
    "GitHub.Actions.Runtime.WebApi.RunnerScaleSetSessionConflictException, GitHub.Actions.Runtime.WebApi: "
    "The actions runner scaleset dev already has an active session."
)
CONFLICT_013 = (
    f"{FATAL}createSession failed: failed to create session: failed to do the session request: actions error: "
    'StatusCode 409, AcivityId "": GitHub.Actions.Runtime.WebApi.RunnerScaleSetSessionConflictException, '
    "GitHub.Actions.Runtime.WebApi: The actions runner scaleset dev already has an active session."
)
CONFLICT_08 = (
    f"{FATAL}createSession failed: failed to create session: 409 - had issue communicating with Actions backend: "
    "The runner scale set gha-rs already has an active session for owner gha-rs-754b578d-listener."
)
CONFLICT_07_TEXT = (
    "2023-11-05T07:37:55Z\tINFO\tauto_scaler\tunable to create message session. Will try again in 30 seconds\t"
    '{"error": "409 - had issue communicating with Actions backend: The runner scale set gha-rs already has an '
    'active session for owner gha-rs-754b578d-listener."}'
)
CONFLICT_07_JSON = (
    '{"severity":"info","ts":"2023-11-05T07:37:55Z","logger":"auto_scaler","message":"unable to create message '
    'session. Will try again in 30 seconds","error":"409 - had issue communicating with Actions backend: The runner '
    'scale set gha-rs already has an active session for owner gha-rs-754b578d-listener."}'
)
RUNNER_CONFLICT = (
    f"{FATAL}GitHub.DistributedTask.WebApi.TaskAgentSessionConflictException: The actions runner dev-x7k2p-runner-1 "
    "already has an active session. 409 - had issue communicating with Actions backend"
)
FORBIDDEN = (
    f"{FATAL}{SESSION}failed to get runner registration token on refresh: request POST "
    'https://api.github.com/orgs/o/actions/runners/registration-token failed(status="403 Forbidden", '
    'github_request_id="A:1"): failed to get runner registration token (403 Forbidden): : '
)
PATCH = (
    f"{FATAL}failed to handle message: failed to handle desired runner count: could not patch ephemeral runner set , "
    'patch JSON: {"spec":{"patchID":0,"replicas":3}}, error: Patch "https://10.96.0.1:443/apis/actions.github.com/'
    'v1alpha1/namespaces/arc/ephemeralrunnersets/x": '
)

HEARTBEAT_014 = (
    "time=2026-01-05T07:37:50.123Z level=INFO source=/workspace/listener/listener.go:179 "
    'msg="Getting next message" app=ghalistener component=listener lastMessageID=4'
)
HEARTBEAT_013 = '2026-01-05T07:37:50Z\tINFO\tlistener-app.listener\tGetting next message\t{"lastMessageID": 4}'
HEARTBEAT_JSON = '{"time":"2026-01-05T07:37:50Z","level":"INFO","msg":"Getting next message","lastMessageID":4}'
DEBUG_429 = (
    'time=2026-01-05T07:37:40.000Z level=DEBUG msg="retrying request" '
    'request="POST https://api.github.com/orgs/o/actions/runners/registration-token (status: 429)" timeout=1s'
)

DEADLY = {
    "conflict 0.14": (CONFLICT_014, ExitCause.CONFLICT),
    "conflict 0.9-0.13": (CONFLICT_013, ExitCause.CONFLICT),
    "conflict 0.9 without the middle": (
        CONFLICT_013.replace("failed to do the session request: ", ""),
        ExitCause.CONFLICT,
    ),
    "conflict 0.8": (CONFLICT_08, ExitCause.CONFLICT),
    "conflict without the exception's name": (
        f'{FATAL}{SESSION}request POST {SESSIONS} failed(status="409 Conflict", activity_id=""): unknown error',
        ExitCause.CONFLICT,
    ),
    "conflict up to 0.7, text, still trying": (CONFLICT_07_TEXT, ExitCause.CONFLICT),
    "conflict up to 0.7, JSON, still trying": (CONFLICT_07_JSON, ExitCause.CONFLICT),
    "not found": (
        (
            f'{FATAL}{SESSION}request POST {SESSIONS} failed(status="404 Not Found", activity_id="a"): '
            "GitHub.Actions.Runtime.WebApi.RunnerScaleSetNotFoundException, GitHub.Actions.Runtime.WebApi: "
            "No runner scale set found with identifier 12."
        ),
        ExitCause.NOT_FOUND,
    ),
    "token refused": (
        (
            f"{FATAL}{SESSION}failed to get runner registration token: request POST "
            "https://api.github.com/orgs/o/actions/runners/registration-token "
            'failed(status="401 Unauthorized", activity_id=""): Bad credentials'
        ),
        ExitCause.CREDENTIALS,
    ),
    "app refused": (
        (
            f"{FATAL}request POST https://api.github.com/app/installations/1/access_tokens "
            'failed(status="404 Not Found"): Integration not found'
        ),
        ExitCause.APP_REMOVED,
    ),
    "app refused 0.9": (
        (
            f'{FATAL}failed to fetch access token: github api error: StatusCode 404, RequestID "A": '
            "failed to get access token for GitHub App auth: 404 Not Found"
        ),
        ExitCause.APP_REMOVED,
    ),
    "app suspended": (
        (
            f"{FATAL}request POST https://api.github.com/app/installations/1/access_tokens "
            'failed(status="403 Forbidden"): : This installation has been suspended'
        ),
        ExitCause.SUSPENDED,
    ),
    "account suspended": (f"{FORBIDDEN}Sorry. Your account was suspended.", ExitCause.SUSPENDED),
    "app without the permission, up to 0.13": (
        f'{FATAL}github api error: StatusCode 403, RequestID "AAAA:1": Resource not accessible by integration',
        ExitCause.NO_PERMISSION,
    ),
    "app without the permission, up to 0.8": (
        (
            f"{FATAL}unexpected response from Actions service during registration token call: 403 "
            '- {"message":"Resource not accessible by integration"}'
        ),
        ExitCause.NO_PERMISSION,
    ),
    "fine-grained token without the permission": (
        f"{FORBIDDEN}Resource not accessible by personal access token",
        ExitCause.NO_PERMISSION,
    ),
    "token of somebody who is no owner any more": (
        f"{FORBIDDEN}You must be an org admin or have the runners and runner groups fine-grained permission.",
        ExitCause.NO_PERMISSION,
    ),
    "token that does not see the repository": (
        FORBIDDEN.replace("403 Forbidden", "404 Not Found") + "Not Found",
        ExitCause.NO_PERMISSION,
    ),
    "classic tokens forbidden": (
        (
            f"{FORBIDDEN}`o` forbids access via a personal access token (classic). Use a GitHub App, OAuth App, or "
            "a personal access token with fine-grained permissions."
        ),
        ExitCause.TOKEN_FORBIDDEN,
    ),
    "token valid for too long": (
        (
            f"{FORBIDDEN}The 'o' organization forbids access via a fine-grained personal access tokens if the token's "
            "lifetime is greater than 366 days."
        ),
        ExitCause.TOKEN_FORBIDDEN,
    ),
    "many attempts with an outdated token": (
        f"{FORBIDDEN}Maximum number of login attempts exceeded. Please try again later.",
        ExitCause.CREDENTIALS,
    ),
    "unreadable key": (
        f"{FATAL}failed to fetch access token: failed to create JWT for GitHub app: Key must be PEM encoded",
        ExitCause.CREDENTIALS,
    ),
    "an address that is not allowed": (
        (
            f"{FATAL}{SESSION}request POST https://api.github.com/orgs/o/actions/runners/registration-token "
            'failed(status="403 Forbidden"): (403 Forbidden): : Although you appear to have the correct authorization '
            "credentials, the `o` organization has an IP allow list enabled, and your IP address 192.0.2.1 is not "
            "permitted to access this resource."
        ),
        ExitCause.ADDRESS_REFUSED,
    ),
    "a token without single sign-on": (
        (
            f'{FATAL}github api error: StatusCode 403, RequestID "A": Resource protected by organization SAML '
            "enforcement. You must grant your OAuth token access to this organization."
        ),
        ExitCause.SSO_REQUIRED,
    ),
    "a clock that is ahead": (
        (
            f'{FATAL}request POST https://api.github.com/app/installations/1/access_tokens failed(status="401 '
            "Unauthorized\"): 'Expiration time' claim ('exp') is too far in the future"
        ),
        ExitCause.CLOCK_OFF,
    ),
    "registration refused": (
        f"{FATAL}createSession failed: unable to register runner after 3 retries: 403",
        ExitCause.CREDENTIALS,
    ),
    "primary rate limit is a 403": (
        (
            f"{FATAL}request POST https://api.github.com/orgs/o/actions/runners/registration-token "
            'failed(status="403 Forbidden"): (403 Forbidden): : API rate limit exceeded for installation ID 1.'
        ),
        ExitCause.RATE_LIMIT,
    ),
    "secondary rate limit": (
        f'{FATAL}github api error: StatusCode 403, RequestID "A": You have exceeded a secondary rate limit',
        ExitCause.RATE_LIMIT,
    ),
    "429s before giving up": (
        f"{DEBUG_429}\n{FATAL}{SESSION}POST https://api.github.com/x giving up after 5 attempt(s)",
        ExitCause.RATE_LIMIT,
    ),
    "session gone": (
        (
            f"{FATAL}failed to get message: failed to refresh message session: request PATCH {SESSIONS} "
            'failed(status="404 Not Found"): GitHub.Actions.Runtime.WebApi.RunnerAdminException: runner referenced a '
            "session ID that doesn't exist in redis"
        ),
        ExitCause.SESSION_LOST,
    ),
    "no network for the session's renewal": (
        (
            f"{FATAL}failed to get message: failed to refresh message session: PATCH {SESSIONS} giving up after 5 "
            f'attempt(s): Patch "{SESSIONS}": dial tcp: lookup x: no such host'
        ),
        ExitCause.NETWORK,
    ),
    "session expired": (
        (
            f'{FATAL}failed to get message: actions error: StatusCode 400, AcivityId "": GitHub.Actions.Runtime.WebApi.'
            "RunnerScaleSetSessionExpiredException, GitHub.Actions.Runtime.WebApi: The session identifier 4fd0 is not "
            "valid."
        ),
        ExitCause.SESSION_LOST,
    ),
    "session gone up to 0.13": (f"{FATAL}refresh message session failed. 404", ExitCause.SESSION_LOST),
    "no route": (
        f'{FATAL}{SESSION}POST "https://api.github.com/x": dial tcp 140.82.112.5:443: i/o timeout',
        ExitCause.NETWORK,
    ),
    "no name": (f"{FATAL}lookup api.github.com: no such host", ExitCause.NETWORK),
    "no trust": (f"{FATAL}tls: failed to verify: x509: certificate signed by unknown authority", ExitCause.NETWORK),
    "server errors": (f"{FATAL}POST https://api.github.com/x giving up after 5 attempt(s)", ExitCause.GITHUB_ERROR),
    "server errors after a rate limit that it survived": (
        f"{DEBUG_429}\n{DEBUG_429.replace('429', '503')}\n{FATAL}POST https://x giving up after 5 attempt(s)",
        ExitCause.GITHUB_ERROR,
    ),
    "an error that is not tried again": (
        f'{FATAL}{SESSION}request POST {SESSIONS} failed(status="501 Not Implemented"): unknown error',
        ExitCause.GITHUB_ERROR,
    ),
    "an empty answer 0.14": (
        (
            f"{FATAL}failed to get message: failed to get next message: request GET {SERVICE}/message "
            'failed(status="200 OK", github_request_id="EDD0:1"): failed to parse message response: failed to decode '
            "runner scale set message response: EOF: unknown error"
        ),
        ExitCause.GITHUB_ERROR,
    ),
    "an empty answer up to 0.13": (
        f'{FATAL}failed to get message: failed to get next message: actions error: StatusCode 200, AcivityId "": EOF',
        ExitCause.GITHUB_ERROR,
    ),
    "end of file": (f'{FATAL}failed to get message: Get "{SERVICE}/message?x=1": unexpected EOF', ExitCause.NETWORK),
    "patch of the runner set": (
        (
            f'{FATAL}handling message: could not patch ephemeral runner set, patch JSON: "x": ephemeralrunnersets '
            '"dev-abcde" not found'
        ),
        ExitCause.RUNNER_SET_PATCH,
    ),
    "patch without the right": (
        (
            f"{FATAL}handling initial message failed: could not patch ephemeral runner set , patch JSON: {{}}, error: "
            'ephemeralrunnersets.actions.github.com "dev-abcde" is forbidden: User "system:serviceaccount:arc:dev" '
            'cannot patch resource "ephemeralrunnersets" in API group "actions.github.com" in the namespace "runners"'
        ),
        ExitCause.RUNNER_SET_PATCH,
    ),
    "patch without an answer": (f"{PATCH}dial tcp 10.96.0.1:443: i/o timeout", ExitCause.RUNNER_SET_PATCH),
    "patch cut off": (f"{PATCH}EOF", ExitCause.RUNNER_SET_PATCH),
    "patch through a proxy": (f"{PATCH}Forbidden", ExitCause.API_PROXY),
    "patch through a proxy without a way": (f"{PATCH}Service Unavailable", ExitCause.API_PROXY),
    "patch through a dead proxy": (
        f"{PATCH}proxyconnect tcp: dial tcp 192.0.2.7:3128: connect: connection refused",
        ExitCause.API_PROXY,
    ),
    "a proxy that wants a password": (
        (
            f"{FATAL}{SESSION}POST https://api.github.com/x giving up after 5 attempt(s): "
            'Post "https://api.github.com/x": Proxy Authentication Required'
        ),
        ExitCause.GITHUB_PROXY,
    ),
    "a dead proxy": (
        (
            f"{FATAL}failed to get message: GET {SERVICE}/message giving up after 5 attempt(s): "
            f'Get "{SERVICE}/message": proxyconnect tcp: dial tcp: lookup proxy: no such host'
        ),
        ExitCause.GITHUB_PROXY,
    ),
    "up to 0.7, text": (
        (
            '2024-06-14T10:15:29Z\tERROR\tError encountered\t{"error": "failed to start message queue listener: '
            "refresh message session failed, error: 500 - had issue communicating with Actions "
            'backend: Request returned status: 500 Internal Server Error"}'
        ),
        ExitCause.SESSION_LOST,
    ),
    "up to 0.4": (
        (
            '2023-04-14T10:15:29Z\tERROR\tRun error\t{"error": "unexpected response '
            'from Actions service during registration token call: 401 - {\\"message\\":\\"Bad credentials\\"}"}'
        ),
        ExitCause.CREDENTIALS,
    ),
    "up to 0.7, JSON": (
        (
            '{"severity":"error","ts":"2024-06-14T10:15:29Z","message":"Error encountered","error":"could not patch '
            'ephemeral runner set , patch JSON: {}, error: Patch \\"https://10.96.0.1:443/apis/x\\": Forbidden"}'
        ),
        ExitCause.API_PROXY,
    ),
    "the API server's own limiter": (
        f"{FATAL}could not patch ephemeral runner set: client rate limiter Wait returned an error",
        ExitCause.RUNNER_SET_PATCH,
    ),
    "graceful stop 0.14": (
        f'{FATAL}failed to get message: Get "{SERVICE}/message": giving up after 1 attempt(s): context canceled',
        ExitCause.SHUTDOWN,
    ),
    "graceful stop up to 0.13": (f"{FATAL}http: Server closed", ExitCause.SHUTDOWN),
    "graceful stop by signal": (f"{FATAL}terminated signal received", ExitCause.SHUTDOWN),
    "graceful stop in a refresh": (
        f"{FATAL}failed to refresh message session: giving up after 3 attempt(s): context canceled",
        ExitCause.SHUTDOWN,
    ),
    "a runner's session": (RUNNER_CONFLICT, ExitCause.OTHER),
    "degraded broker": (f'{FATAL}failed to get message: Get "": unsupported protocol scheme ""', ExitCause.NO_QUEUE),
    "degraded broker, tried again": (
        f'{FATAL}failed to get message: GET "?x" giving up after 5 attempt(s): unsupported protocol scheme ""',
        ExitCause.NO_QUEUE,
    ),
    "config": ("2026/01/05 07:37:55 Failed to read config: open /etc/gha-listener/config.json", ExitCause.OTHER),
    "init up to 0.13": (
        f"{FATAL.replace('Application returned an error', 'Failed to initialize app')}x",
        ExitCause.OTHER,
    ),
    "no config": ("Error: LISTENER_CONFIG_PATH environment variable is not set", ExitCause.OTHER),
    "panic": ("panic: runtime error: invalid memory address\n\ngoroutine 1 [running]:", ExitCause.OTHER),
    "gave up, up to 0.7": ("create message session failed since it exceed 10 retry limit.", ExitCause.OTHER),
}
