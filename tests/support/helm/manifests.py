"""The plain manifests in deploy/manifests: what Helm renders of some sets of values. Run by `make manifests`."""

import re
import sys
from pathlib import Path
from typing import Final

from support.helm.build import missing
from support.helm.chart import ROOT, VALUES, template

FOLDER: Final = ROOT / "deploy" / "manifests"
PLAIN: Final = ("single", "replicas", "servicemonitor")
# Helm's own bookkeeping, and the pod of 'helm test', have no meaning without Helm.
_OF_HELM: Final = re.compile(r"^\s+(helm\.sh/chart|app\.kubernetes\.io/managed-by): .*\n", re.MULTILINE)
# Releases of Helm differ in the blank lines after a document.
_BLANK_AT_END: Final = re.compile(r"\n\n+(?=---\n|\Z)")
_ELSEWHERE: Final = ("--set", "dashboards.enabled=false,prometheusRule.enabled=false,serviceMonitor.enabled=false")
_BESIDE: Final = (
    "# Copy this file, then set your image name and the configuration in the ConfigMap.\n"
    "# With the Prometheus Operator, also apply servicemonitor.yaml and alerts/arc-monitor.prometheusrule.yaml.\n"
)
_NAMESPACE: Final = "---\napiVersion: v1\nkind: Namespace\nmetadata:\n  name: arc-monitor\n"


def manifests() -> dict[Path, str]:
    """Every plain manifest by its path."""
    texts = {name: _operators() if name == "servicemonitor" else _plain(name) for name in PLAIN}
    return {FOLDER / f"{name}.yaml": _BLANK_AT_END.sub("\n", text) for name, text in texts.items()}


def _operators() -> str:
    """Return the manifest of the objects that need the Prometheus operator."""
    values = VALUES["replicas"]
    made = f"# Generated from deploy/chart and {values.relative_to(ROOT)} by 'make manifests'.\n"
    return made + _OF_HELM.sub("", template(values, options=("--show-only", "templates/servicemonitor.yaml")))


def _plain(name: str) -> str:
    values = VALUES[name]
    about = "".join(line for line in values.read_text("utf-8").splitlines(keepends=True) if line.startswith("#"))
    made = f"# Generated from deploy/chart and {values.relative_to(ROOT)} by 'make manifests'.\n"
    text = template(values, options=("--skip-tests", *_ELSEWHERE))
    return about + _BESIDE + made + _NAMESPACE + _OF_HELM.sub("", text)


def main() -> int:
    """Write the manifests; return 1 if Helm is not built."""
    if lacking := missing():
        sys.stdout.write(f"{lacking}\n")
        return 1
    FOLDER.mkdir(parents=True, exist_ok=True)
    for path, text in manifests().items():
        path.write_text(text, "utf-8")
        sys.stdout.write(f"written: {path.relative_to(ROOT)}\n")
    return 0


if __name__ == "__main__":
    sys.exit(main())
