# The arc-monitor image. See docs/deploy.md for how to pin the base image, and how to run it read-only and without root.
ARG PYTHON_IMAGE=docker.io/library/python:3.13.16-slim-bookworm

FROM ${PYTHON_IMAGE} AS build
ENV PIP_DISABLE_PIP_VERSION_CHECK=1 PIP_NO_CACHE_DIR=1 PIP_ROOT_USER_ACTION=ignore
WORKDIR /src

# Runtime and tracing dependencies, from the hashed lock file. The final image has neither pip nor build tools.
COPY requirements/otel.txt requirements/build.txt requirements/
RUN python -m venv --without-pip /opt/arc-monitor && \
    python -m pip --python /opt/arc-monitor/bin/python install --require-hashes --only-binary :all: -r requirements/otel.txt

# Build the project's wheel, with locked build tools.
RUN python -m pip install --require-hashes --only-binary :all: -r requirements/build.txt
COPY pyproject.toml README.md LICENSE ./
COPY monitor monitor
COPY alerts alerts
COPY dashboards dashboards
COPY docs/runbooks docs/runbooks
COPY deploy deploy
RUN python -m pip wheel --no-build-isolation --no-deps --no-index --wheel-dir dist . && \
    python -m pip --python /opt/arc-monitor/bin/python install --no-deps --no-index dist/*.whl && \
    /opt/arc-monitor/bin/python -m compileall -q /opt/arc-monitor/lib

FROM ${PYTHON_IMAGE}
ARG VERSION=0.6.0
ARG REVISION=unknown
LABEL org.opencontainers.image.title="arc-monitor" \
      org.opencontainers.image.description="Multi-cluster health monitor and failover daemon for GitHub Actions Runner Controller" \
      org.opencontainers.image.source="https://github.com/arc-monitor/arc-monitor" \
      org.opencontainers.image.licenses="Apache-2.0" \
      org.opencontainers.image.version="${VERSION}" \
      org.opencontainers.image.revision="${REVISION}"
COPY --from=build /opt/arc-monitor /opt/arc-monitor
RUN install -d -o 65532 -g 65532 -m 0750 /var/lib/arc-monitor
# The daemon writes only to /var/lib/arc-monitor and /tmp.
ENV PATH=/opt/arc-monitor/bin:$PATH \
    HOME=/tmp \
    PYTHONUNBUFFERED=1 \
    PYTHONDONTWRITEBYTECODE=1 \
    ARC_MONITOR_HEALTH=http://127.0.0.1:9630/healthz
USER 65532:65532
WORKDIR /var/lib/arc-monitor
VOLUME /var/lib/arc-monitor
EXPOSE 9630
HEALTHCHECK --interval=15s --timeout=5s --start-period=60s --retries=4 \
    CMD ["python", "-c", "import os, urllib.request; urllib.request.urlopen(os.environ['ARC_MONITOR_HEALTH'], timeout=4)"]
ENTRYPOINT ["arc-monitor"]
CMD ["run"]
