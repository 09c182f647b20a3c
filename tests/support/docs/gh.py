"""The parts of ``gh api`` and ``gh auth`` that the guides use, for the simulated GitHub at ``GH_API``.

``GH_LOGIN`` is the user's token. As with the real ``gh``, responses go to standard output and errors exit with 1.
"""

import argparse
import json
import os
import re
import subprocess
import sys
import urllib.error
import urllib.request
from pathlib import Path


def main() -> int:
    """Send one request, or with ``--paginate`` one for each page."""
    if sys.argv[1:3] == ["auth", "token"]:
        sys.stdout.write(f"{os.environ['GH_LOGIN']}\n")
        return 0
    if sys.argv[1:4] == ["auth", "refresh", "--scopes"]:
        return 0  # the simulated token has every scope
    parser = argparse.ArgumentParser(allow_abbrev=False)
    parser.add_argument("api", choices=["api"])
    parser.add_argument("path")
    parser.add_argument("--method", required=True)
    parser.add_argument("--paginate", action="store_true")
    parser.add_argument("--jq")
    parser.add_argument("--input")
    parser.add_argument("-f", dest="fields", action="append")
    options = parser.parse_args()
    body = None if options.input is None else _read(options.input)
    if options.fields:
        body = json.dumps(dict(field.split("=", 1) for field in options.fields)).encode()
    url = os.environ["GH_API"] + options.path + ("?per_page=100" if options.paginate else "")
    while url:
        request = urllib.request.Request(url, body, _headers(), method=options.method)  # noqa: S310 - the test's own URL
        try:
            with urllib.request.urlopen(request) as answer:  # noqa: S310
                text, link = answer.read(), answer.headers.get("link", "")
        except urllib.error.HTTPError as error:
            sys.stderr.write(f"gh: {options.method} {options.path}: {error.code} {error.read().decode()}\n")
            return 1
        if options.jq is None:
            sys.stdout.buffer.write(text)
        else:
            subprocess.run(["jq", "-r", "-c", options.jq], input=text, check=True)
        following = re.search(r'<([^>]+)>; rel="next"', link)
        url = following[1] if following and options.paginate else ""
    return 0


def _read(name: str) -> bytes:
    return sys.stdin.buffer.read() if name == "-" else Path(name).read_bytes()


def _headers() -> dict[str, str]:
    return {"authorization": f"Bearer {os.environ['GH_LOGIN']}", "content-type": "application/json"}


if __name__ == "__main__":
    sys.exit(main())
