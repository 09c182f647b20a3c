"""Write costs with the currency of the configured price."""

from collections.abc import Iterable

from monitor.model.fleet import Pool


def with_currency(number: str, currency: str) -> str:
    """Return a formatted number with its currency: ``$41``, ``-$41`` or ``41 EUR``."""
    if currency.isalpha():
        return f"{number} {currency}"
    digits = number.lstrip("+-")
    return f"{number.removesuffix(digits)}{currency}{digits}"


def currencies(pools: Iterable[Pool]) -> set[str]:
    """Return the currencies that the prices of these pools name."""
    return {pool.policy.currency for pool in pools if pool.policy.runner_hour_price and pool.policy.currency}


def currency_of_sum(parts: Iterable[str]) -> str:
    """Return the currency of a sum of costs in these currencies. A sum of different ones has none."""
    named = set(filter(None, parts))
    return named.pop() if len(named) == 1 else ""
