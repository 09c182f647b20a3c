"""A job lookup that knows one stranded job."""

from monitor.model.errors import Unauthorised
from monitor.terminal.explain.job_answer import PATH, JobAnswer
from monitor.web.auth import AccessRules

OPEN = AccessRules(open_paths=(PATH,))
ADDRESS = "https://github.com/acme/web/actions/runs/7/job/9"
RERUN = "gh run rerun 7 -R acme/web"


def answering(sentence="The job is stranded."):
    async def lookup(address):
        if address.job != 9:
            raise Unauthorised("there is no such job")
        return JobAnswer(0.0, "stranded", "stranded", True, sentence, ["Re-run it:", RERUN], "eu")

    return lookup
