"""Values as people type them, and defaults that depend on other keys."""

from decimal import Decimal

import pytest
from support.config.samples import MINIMAL, SOURCE, changed, problems

from monitor.config import advise, parse, show


def configured(defaults="", pool=""):
    return f"{MINIMAL}    {pool}\ndefaults:\n  {defaults}\n"


def policy(defaults="", pool=""):
    return parse(configured(defaults, pool), SOURCE).fleet.pools["linux"].policy


@pytest.mark.parametrize(
    ("defaults", "pool", "overflow"),
    [
        ("max_switches_per_day: 0", "", "never"),
        ("", "max_switches_per_day: 0", "never"),
        ("max_switches_per_day: 0", "overflow:", "never"),
        ("max_switches_per_day: 0", "overflow: on-failure", "on-failure"),
        ("overflow: on-load", "max_switches_per_day: 0", "on-load"),
        ("max_switches_per_day: 0", "max_switches_per_day: 1", "on-failure"),
    ],
)
def test_no_automatic_switches_means_no_overflow_unless_it_is_set(defaults, pool, overflow):
    settings = parse(configured(defaults, pool), SOURCE)
    assert settings.fleet.pools["linux"].policy.overflow == overflow
    assert parse(show(settings), SOURCE).fleet == settings.fleet


@pytest.mark.parametrize("text", ["99.5", "99.5%", "99.5 %", "99,5", "99,500%"])
def test_percentage_is_read_as_typed(text):
    assert policy(f"objective_percent: {text}").objective_percent == Decimal("99.5")


@pytest.mark.parametrize("text", ["0.12", "$0.12", "US$ 0.12", "0,12 €", "0,120", "0.12 USD", "$.12", "12e-2"])
def test_price_is_read_as_typed(text):
    assert policy(f"runner_hour_price: {text}").runner_hour_price == Decimal("0.12")


@pytest.mark.parametrize(
    ("defaults", "pool", "currency"),
    [
        ("runner_hour_price: 0.12", "", ""),
        ("runner_hour_price: US$ 0.12", "", "US$"),
        ("", "runner_hour_price: 0,12 €", "€"),
        ("runner_hour_price: $0.12", "runner_hour_price: 0.5", "$"),
        ("runner_hour_price: $0.12", "runner_hour_price: 0.5 EUR", "EUR"),
        ("currency: CHF", "runner_hour_price: 0.5", "CHF"),
    ],
)
def test_price_keeps_its_currency(defaults, pool, currency):
    settings = parse(configured(defaults, pool), SOURCE)
    assert settings.fleet.pools["linux"].policy.currency == currency
    assert parse(show(settings), SOURCE).fleet == settings.fleet


def test_prices_in_different_currencies_get_a_warning():
    pool = "  gpu: {members: [{cluster: eu, runner_group: arc-gpu}], runner_hour_price: 2 EUR}"
    settings = parse(f"{MINIMAL}{pool}\ndefaults: {{runner_hour_price: $1}}\n", SOURCE)
    assert any("totals add up $ and EUR" in warning for warning in advise(settings))


@pytest.mark.parametrize(
    ("line", "cause"),
    [
        ("objective_percent: most", "expected a percentage such as 99.5, found 'most'"),
        ("objective_percent: nan", "expected a percentage such as 99.5"),
        ("objective_percent: 101%", "expected at most 100"),
        ("runner_hour_price: 1,200", "ambiguous; write 1200 or 1.200"),
        ("runner_hour_price: $0.002/min", "expected the price of one hour"),
        ("currency: euro", "expected a symbol such as $ or a code such as EUR, found 'euro'"),
        ("runner_hour_price: 12 cents", "expected the price of one hour"),
    ],
)
def test_unclear_number_is_refused_with_the_cause(line, cause):
    [problem] = problems(configured(line))
    assert cause in problem


@pytest.mark.parametrize(
    ("defaults", "pool", "warning"),
    [
        ("mode:", "", "defaults.mode: no value is given, so the default applies (observe)"),
        ("mode: auto", "mode:", "pools.linux.mode: no value is given, so the default applies (auto)"),
        ("cooldown:", "", "defaults.cooldown: no value is given, so the default applies (1h)"),
        (
            "objective_percent: 0.995",
            "",
            "defaults.objective_percent: 0.995 means 0.995% of jobs. For 99.5%, write 99.5",
        ),
    ],
)
def test_questionable_value_still_loads_with_a_warning(defaults, pool, warning):
    assert warning in advise(parse(configured(defaults, pool), SOURCE))


@pytest.mark.parametrize("key", ["token", "token_file", "token_env"])
def test_variable_for_a_token_points_to_token_env(key):
    found = " ".join(problems(changed("token_file: token", f"{key}: '${{GITHUB_TOKEN}}'")))
    assert "write 'token_env: GITHUB_TOKEN'" in found
    assert "with its value" not in found


def test_variable_for_another_secret_points_to_a_file():
    found = " ".join(problems(MINIMAL + "notify: {slack: {url_file: '${SLACK_WEBHOOK_URL}'}}"))
    assert "store the value of $SLACK_WEBHOOK_URL in a file" in found
