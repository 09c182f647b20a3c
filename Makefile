# `make demo`, `make test` and `make install` install their own dependencies. They need only Python 3.11 or later, git and make.
PYTHON ?= python3
VENV   ?= .venv
PREFIX ?= $(HOME)/.local
BIN    := $(VENV)/bin
PIP_ARGS := -m pip --disable-pip-version-check --quiet
PIP    := $(BIN)/python $(PIP_ARGS)
INSTALLED := $(PREFIX)/share/arc-monitor
COMMANDS  := arc-monitor kubectl-arc_monitor kubectl_complete-arc_monitor
# See dependency-groups in pyproject.toml. Each lock file is constrained by the ones before it.
LOCKS  := otel test full browser lint docs release
# Compile modules on first use. Precompiling the whole Kubernetes client would take longer than the rest of the setup.
export PYTHONDONTWRITEBYTECODE :=
UV_LOCK := uv pip compile --quiet --universal --generate-hashes --no-emit-index-url --no-header --no-strip-extras

.DEFAULT_GOAL := help
.PHONY: help install uninstall demo test test-all test-slow lint format kube cluster lock bench chaos screenshots harm weeks soak effects generate docs manifests dist sbom audit clean

help:  ## list the targets
	@awk -F ':.*## ' '/^[a-z-]+:.*## /{printf "  make %-9s %s\n", $$1, $$2}' $(MAKEFILE_LIST)

# Create the virtual environment $(1), with the locked dependencies. Debian's Python installs nothing outside of one.
define environment
@$(PYTHON) -c 'import sys; sys.exit("arc-monitor needs Python 3.11 or later; set PYTHON=") if sys.version_info < (3, 11) else None'
@echo "setting up $(1) from requirements/run.txt"
@test -x "$(1)/bin/pip" || $(PYTHON) -m venv "$(1)"
@"$(1)/bin/python" $(PIP_ARGS) install --require-hashes --no-compile -r requirements/run.txt -r requirements/build.txt
endef

$(BIN)/arc-monitor: requirements/run.txt requirements/build.txt pyproject.toml
	$(call environment,$(VENV))
	@$(PIP) install --no-build-isolation --no-deps --editable .
	@touch $@

$(VENV)/.with-%: requirements/%.txt $(BIN)/arc-monitor
	@echo "adding requirements/$*.txt"
	@$(PIP) install --require-hashes --no-deps --no-compile -r $<
	@touch $@

install:  ## install or upgrade the command in ~/.local/bin (PREFIX=DIR replaces ~/.local)
	$(call environment,$(INSTALLED))
	@"$(INSTALLED)/bin/python" $(PIP_ARGS) install --no-build-isolation --no-deps .
	@mkdir -p "$(PREFIX)/bin"
	@for name in $(COMMANDS); do ln -sf "$$(cd "$(INSTALLED)" && pwd)/bin/$$name" "$(PREFIX)/bin/$$name"; done
	@echo "installed $(PREFIX)/bin/arc-monitor"

uninstall:  ## remove what `make install` created; configuration and history stay
	@for name in $(COMMANDS); do rm -f "$(PREFIX)/bin/$$name"; done
	rm -rf "$(INSTALLED)"

demo: $(BIN)/arc-monitor  ## run the failover demo in a simulated fleet (DEMO="--serve" keeps the status page up)
	@$(BIN)/arc-monitor demo $(DEMO)

test: $(VENV)/.with-test  ## run the tests that need no real component (TEST="-k name" selects some)
	@$(BIN)/python -m pytest -n auto --dist loadgroup -m "not full" $(TEST)

test-all: $(LOCKS:%=$(VENV)/.with-%)  ## run every test; tests whose components are missing are skipped and listed (TEST="-m full" leaves out what `make test` runs)
	@$(BIN)/python -m pytest -n auto --dist loadgroup $(TEST)

test-slow:  ## run the slow tests that .ci/run leaves out (`.ci/run slow` also installs their components)
	@$(MAKE) --no-print-directory test-all TEST="-m slow --ignore=tests/real/cluster --durations=10"
	@$(MAKE) --no-print-directory test-all TEST="-n 0 tests/real/cluster"  # all stories, as they build on each other

lint: $(VENV)/.with-otel $(VENV)/.with-lint  ## ruff, mypy (strict), import-linter, hadolint
	@$(BIN)/ruff check .
	@$(BIN)/ruff format --check .
	@$(BIN)/mypy
	@$(BIN)/lint-imports --no-cache
	@$(BIN)/hadolint Dockerfile

format: $(VENV)/.with-lint  ## format the code and apply ruff's automatic fixes
	@$(BIN)/ruff check --fix-only --quiet .
	@$(BIN)/ruff format --quiet .

kube: $(VENV)/.with-test  ## put Kubernetes, etcd, Helm and the other programs for the tests into the user's cache (needs Go; faster with micromamba)
	@$(BIN)/python tests/support/kube/build.py
	@PYTHONPATH=tests $(BIN)/python -m support.sim.build
	@PYTHONPATH=tests $(BIN)/python -m support.helm.build
	@PYTHONPATH=tests $(BIN)/python -m support.onboard.actionlint
	@PYTHONPATH=tests $(BIN)/python -m support.commands.gh
	@PYTHONPATH=tests $(BIN)/python -m support.guides.build

cluster: $(VENV)/.with-otel $(VENV)/.with-test $(VENV)/.with-full  ## run and monitor a real local cluster until Ctrl-C (needs root and `make kube`)
	@PYTHONPATH=tests $(BIN)/python -m support.cluster

bench: $(VENV)/.with-test  ## run the quick benchmarks and print the results (BENCH="scrape" selects some)
	@$(BIN)/python -m benchmarks --quick $(BENCH)

chaos: $(VENV)/.with-test  ## inject random failures into two daemons and check the invariants (CHAOS_SEED=1 CHAOS_MINUTES=2 or CHAOS_STORIES=10; CHAOS_STORE=kubernetes)
	@PYTHONPATH=tests $(BIN)/python -m support.chaos

harm: $(VENV)/.with-test  ## play 300 random hours with and without the daemon, and report harm and untrue statements (HARM="--seed 7 --hours 50" or "--explain 7:12")
	@PYTHONPATH=tests $(BIN)/python -m support.harm $(HARM)

weeks: $(VENV)/.with-test  ## play 14 ordinary days, which must bring no page and no failover (WEEKS="--seed 7 --days 5" or "--explain 7:3:9-11")
	@PYTHONPATH=tests $(BIN)/python -m support.weeks $(WEEKS)

soak: $(VENV)/.with-test  ## run 1,000 random failure timelines and check the results (SOAK_SEED=1 SOAK_TIMELINES=1000 SOAK_ONLY=1:17)
	@PYTHONPATH=tests $(BIN)/python -m support.soak

effects: $(VENV)/.with-test  ## check that re-runs damage no workflow in 300 random hours (EFFECTS="--seed 1000 --hours 50")
	@PYTHONPATH=tests $(BIN)/python -m support.effects $(EFFECTS)

screenshots: $(VENV)/.with-test $(VENV)/.with-browser  ## save a screenshot of every status page view in build/screenshots, and update docs/images (needs chromium)
	@$(BIN)/python -m pytest -q tests/real/browser/test_page_for_everybody.py tests/real/browser/test_screenshots.py
	@PYTHONPATH=.:tests $(BIN)/python -m support.web.pictures

generate: $(VENV)/.with-test  ## regenerate derived files: config example, docs tables, runbooks, alerts, dashboards
	@$(BIN)/python -m tools.generate

docs: $(VENV)/.with-docs  ## build the documentation site into build/docs; a warning is an error
	@$(BIN)/sphinx-build --quiet --fail-on-warning --keep-going -b html docs build/docs
	@echo "build/docs/index.html"

manifests: $(VENV)/.with-test  ## render the plain manifests in deploy/manifests from the chart (needs `make kube`)
	@PYTHONPATH=tests $(BIN)/python -m support.helm.manifests

dist: $(BIN)/arc-monitor  ## build a reproducible source archive and wheel in dist
	@SOURCE_DATE_EPOCH=$$(git log -1 --format=%ct) $(BIN)/hatchling build -d dist

sbom: $(VENV)/.with-release  ## write a CycloneDX SBOM of the runtime dependencies to dist/sbom.cdx.json
	@mkdir -p dist
	@$(BIN)/cyclonedx-py requirements --pyproject pyproject.toml --mc-type application --output-reproducible \
		--output-format JSON --output-file dist/sbom.cdx.json requirements/otel.txt
	@echo dist/sbom.cdx.json

audit: $(VENV)/.with-release  ## check the locked dependencies for known vulnerabilities (needs the network)
	@$(BIN)/python -m tools.audit

lock:  ## update the lock files (needs uv)
	$(UV_LOCK) --upgrade pyproject.toml -o requirements/run.txt
	$(UV_LOCK) --upgrade --extra otel pyproject.toml -c requirements/run.txt -o requirements/otel.txt
	@known="-c requirements/otel.txt"; for name in build $(filter-out otel,$(LOCKS)); do \
		echo "$(UV_LOCK) --upgrade --group $$name $$known -o requirements/$$name.txt"; \
		$(UV_LOCK) --upgrade --group $$name $$known -o requirements/$$name.txt || exit 1; \
		known="$$known -c requirements/$$name.txt"; done

clean:  ## remove the virtual environment and caches
	rm -rf $(VENV) .mypy_cache .pytest_cache .ruff_cache .import_linter_cache .hypothesis build dist
