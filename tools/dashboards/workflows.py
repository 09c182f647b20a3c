"""The row with CPU and memory by workflow. It joins the kubelet's metrics with the job that each pod runs."""

from tools.dashboards.panel import Panel

NEEDS = "web.job_metrics, and the kubelet's metrics in the same Prometheus"
_SHOWN = 20
_WORKFLOW = "repository, workflow"
_RUNNER_PODS = f'group by (namespace, pod, {_WORKFLOW}, job_name) (arc_monitor_runner_job_info{{pool=~"$pool"}})'
# In kubernetes container mode, the steps run in a second pod. Source: getJobPodName in actions/runner-container-hooks.
_JOB_PODS = f'label_join(label_replace({_RUNNER_PODS}, "suffix", "workflow", "", ""), "pod", "-", "pod", "suffix")'
_CONTAINERS = '{container!="", container!="POD"}'
"""Leaves out the kubelet's sum for the whole pod, and the sandbox."""


def _by_job(usage: str) -> str:
    """Return the query for a container's metric, summed by job. A container that is scraped twice counts once."""
    pods = f"sum by (namespace, pod) (max by (namespace, pod, container) ({usage}))"
    return f"{pods} * on (namespace, pod) group_left ({_WORKFLOW}, job_name) ({_RUNNER_PODS} or {_JOB_PODS})"


def workflows() -> list[Panel]:
    """Return the panels of the row."""
    cpu = _by_job(f"rate(container_cpu_usage_seconds_total{_CONTAINERS}[$__rate_interval])")
    memory = _by_job(f"container_memory_working_set_bytes{_CONTAINERS}")
    peak = f"max by ({_WORKFLOW}, job_name) (max_over_time(({memory})[$__range:1m]))"
    return [
        Panel(
            "CPU by workflow",
            f"CPU cores used by the pods of running jobs, for the top {_SHOWN} workflows.",
            "timeseries",
            {"{{repository}} {{workflow}}": f"topk({_SHOWN}, sum by ({_WORKFLOW}) ({cpu}))"},
            decimals=2,
            needs=NEEDS,
        ),
        Panel(
            "Memory by workflow",
            f"Working set of the pods of running jobs, for the top {_SHOWN} workflows.",
            "timeseries",
            {"{{repository}} {{workflow}}": f"topk({_SHOWN}, sum by ({_WORKFLOW}) ({memory}))"},
            unit="bytes",
            needs=NEEDS,
        ),
        Panel(
            "Peak memory by job",
            "Largest working set of one pod in the selected time range, sampled once a minute.",
            "table",
            {"peak": f"sort_desc(topk({_SHOWN}, {peak}))"},
            unit="bytes",
            number="peak",
            needs=NEEDS,
        ),
    ]
