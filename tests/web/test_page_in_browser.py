"""The status page in a real browser: it shows, it keeps itself fresh, and hostile names stay text."""

import shutil
import time
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path

import pytest
from playwright.sync_api import Browser, Error, Page, expect, sync_playwright
from report import samples
from report.samples.healthy import with_finding
from web.site import Site, serving
from web.test_guard import TOKEN

from monitor.model.flow import Flow, FlowState
from monitor.model.status import Status, Takeover, TakeoverOutcome
from monitor.model.switch import HistoryEntry
from monitor.model.text import COMMANDS
from monitor.model.verdict import Decision, DecisionKind, Health, Subject, SubjectKind
from monitor.report.alerts import runbook_url
from monitor.web.auth import AccessRules, tokens

expect.set_options(timeout=30_000)  # Chromium has little of a busy machine
pytestmark = pytest.mark.real("chromium")
CHROMIUM = shutil.which("chromium") or shutil.which("google-chrome")
ARGUMENTS = ["--no-sandbox", "--disable-gpu", "--disable-quic", "--no-first-run", "--disable-background-networking"]
HOSTILE = "<img src=x onerror=\"window.pwned='img'\"><script>window.pwned='script'</script>"


@pytest.fixture(scope="module")
def browser() -> Iterator[Browser]:
    if CHROMIUM is None:
        pytest.skip("chromium is not installed: the status page was not tried in a browser")
    with sync_playwright() as playwright:
        opened = playwright.chromium.launch(executable_path=CHROMIUM, args=ARGUMENTS)
        yield opened
        opened.close()


@pytest.fixture
def site() -> Iterator[Site]:
    with serving() as found:
        yield found


def visit(browser: Browser, site: Site, **options: object) -> Page:
    page = browser.new_page(**options)  # type: ignore[arg-type]
    page.on("pageerror", lambda error: site.complaints.append(str(error)))
    page.on("console", lambda message: site.complaints.append(message.text) if message.type == "error" else None)
    page.goto(site.url)
    return page


def test_it_shows_whose_trouble_it_is_and_updates_itself(browser: Browser, site: Site) -> None:
    site.show(samples.well(time.time()))
    page = visit(browser, site)
    expect(page.get_by_role("heading", name="All is well")).to_be_visible()
    for name in ("linux-x64", "linux-arm64", "gpu-a100"):
        expect(page.get_by_role("article", name=f"Pool {name}")).to_be_visible()
    expect(page.locator("#link")).to_have_text("live")
    site.show(samples.switching(time.time()))
    expect(page.get_by_role("heading", name="Failover of linux-x64 is running")).to_be_visible()
    expect(page.locator("[aria-current=step]")).to_contain_text("shut acme/east-1")
    expect(page.get_by_role("article", name="Pool linux-x64").locator(".moving")).to_be_visible()
    site.show(samples.well(time.time()))
    expect(page.get_by_role("heading", name="All is well")).to_be_visible()
    expect(page.locator(".running")).to_have_count(0)
    page.close()
    assert site.complaints == []


def test_a_token_is_asked_for_once_and_goes_with_all_that_the_page_asks(browser: Browser, tmp_path: Path) -> None:
    file = tmp_path / "web-token"
    file.write_text(TOKEN)
    with serving(AccessRules(tokens(str(file)))) as site:
        site.show(samples.well(time.time()))
        stranger = browser.new_page()
        with pytest.raises(Error, match="ERR_INVALID_AUTH_CREDENTIALS"):  # nobody is there to answer the browser
            stranger.goto(site.url)
        stranger.close()
        page = visit(browser, site, http_credentials={"username": "anybody", "password": TOKEN})
        expect(page.get_by_role("heading", name="All is well")).to_be_visible()
        expect(page.locator("#link")).to_have_text("live")
        site.show(samples.switching(time.time()))
        expect(page.get_by_role("heading", name="Failover of linux-x64 is running")).to_be_visible()
        page.close()
        assert [line for line in site.complaints if "401" not in line] == []


def test_what_a_reader_opened_stays_open_through_an_update(browser: Browser, site: Site) -> None:
    site.show(samples.conflict(time.time()))
    page = visit(browser, site)
    member = page.locator('[data-key="member:linux-x64@west-1"]')
    member.locator("summary").click()
    expect(member.get_by_text("6 listener starts in 5 min")).to_be_visible()
    site.show(samples.conflict(time.time() + 1.0))
    page.wait_for_function("() => performance.getEntriesByName(location.origin + '/api/v1/status').length > 1")
    expect(member.get_by_text("6 listener starts in 5 min")).to_be_visible()
    page.close()
    assert site.complaints == []


def test_hostile_names_are_text(browser: Browser, site: Site) -> None:
    site.show(samples.hostile(HOSTILE, time.time()))
    page = visit(browser, site)
    expect(page.get_by_role("heading", name=HOSTILE, level=3)).to_be_visible()
    page.evaluate("document.querySelectorAll('details').forEach(item => { item.open = true; })")
    for place in ("#headline", "#waiting", "#switches", "#picture", ".pool .inside"):
        expect(page.locator(place).first).to_contain_text("<img src=x" if place != "#picture" else "<img")
    assert page.evaluate("window.pwned") is None
    assert page.locator("main img, main script").count() == 0
    page.close()
    assert site.complaints == []


def test_drift_and_a_refused_configuration_are_shown(browser: Browser, site: Site) -> None:
    site.show(samples.drifted(time.time()))
    page = visit(browser, site)
    expect(page.locator("#waiting")).to_contain_text("pools[0].members: at least one")
    cluster = page.locator('[data-key="cluster:east-1"]')
    expect(cluster.locator("summary")).to_contain_text("drifted: versions")
    cluster.locator("summary").click()
    expect(cluster.locator(".checks")).to_contain_text("controller 0.12.1, scale set linux-x64 0.11.0")
    expect(page.locator("#regions summary", has_text="drifted")).to_have_count(1)
    site.show(samples.well(time.time()))
    expect(page.locator("#waiting")).to_be_empty()
    page.close()
    assert site.complaints == []


def test_stranded_jobs_are_on_the_overview_for_as_long_as_they_are(browser: Browser, site: Site) -> None:
    now = time.time()
    switch = replace(samples.ended(now), stranded=samples.left_behind(now))
    site.show(replace(samples.well(now), switches=(switch,)))
    page = visit(browser, site)
    notice = page.locator("#waiting .notice")
    expect(notice).to_contain_text("1 job assigned to linux-x64@east-1, where no runner will take it")
    notice.locator("summary").click()
    line = "gh run cancel 900 -R acme/web; gh run watch 900 -R acme/web && gh run rerun 900 -R acme/web --failed"
    expect(notice.get_by_text(line)).to_be_visible()
    history = page.locator(f'[data-key="ended:{switch.id}"]')
    history.locator("summary").click()
    expect(history).to_contain_text("run 901, lint: no longer stranded")
    freed = tuple(replace(job, freed_at=now) for job in samples.left_behind(now).jobs)
    behind = replace(samples.left_behind(now), jobs=freed)
    site.show(replace(samples.well(time.time()), switches=(replace(switch, stranded=behind),)))
    expect(page.locator("#waiting")).to_be_empty()
    page.close()
    assert site.complaints == []


def test_pools_can_be_filtered(browser: Browser, site: Site) -> None:
    site.show(samples.conflict(time.time()))
    page = visit(browser, site)
    page.get_by_role("searchbox").fill("eu-north gpu")
    expect(page.locator(".pool")).to_have_count(1)
    page.get_by_role("searchbox").fill("")
    page.get_by_label("needs a look").check()
    expect(page.locator(".pool")).to_have_count(1)
    expect(page.locator(".pool h3")).to_have_text("linux-x64")
    page.close()


def test_the_filter_is_in_the_address_and_back_takes_it_off(browser: Browser, site: Site) -> None:
    site.show(samples.conflict(time.time()))
    page = visit(browser, site)
    search, shown = page.get_by_role("searchbox"), page.locator(".pool")
    expect(shown).to_have_count(3)
    search.press_sequentially("eu-north gpu")
    expect(page).to_have_url(f"{site.url}?filter=eu-north+gpu")
    expect(shown).to_have_count(1)
    page.get_by_label("needs a look").check()
    expect(page).to_have_url(f"{site.url}?filter=eu-north+gpu&look=1")
    expect(page.get_by_text("No pool matches.")).to_be_visible()
    guest = browser.new_page()
    guest.goto(page.url)
    expect(guest.get_by_text("No pool matches.")).to_be_visible()
    guest.close()
    page.go_back()
    expect(shown).to_have_count(1)
    page.go_back()
    expect(search).to_have_value("")
    expect(shown).to_have_count(3)
    page.go_forward()
    expect(search).to_have_value("eu-north gpu")
    page.close()
    assert site.complaints == []


def order(page: Page, names: list[str]) -> list[str]:
    """The names as they stand on the heading's line, from left to right."""
    find = """name => {
      const words = document.createTreeWalker(document.querySelector('h1'), NodeFilter.SHOW_TEXT);
      const range = document.createRange();
      while (words.nextNode()) {
        const at = words.currentNode.data.indexOf(name);
        if (at < 0) continue;
        range.setStart(words.currentNode, at);
        range.setEnd(words.currentNode, at + name.length);
        return range.getBoundingClientRect().left;
      }
    }"""
    return sorted(names, key=lambda name: float(page.evaluate(find, name)))


def test_names_that_are_written_from_right_to_left_keep_their_order(browser: Browser, site: Site) -> None:
    names = ["בנייה", "בדיקות", "פריסה"]
    status = samples.well(time.time())
    barred = Takeover("east", TakeoverOutcome.NONE, "no cluster takes over", barred=True)
    site.show(replace(status, takeovers=dict.fromkeys(names, barred)))
    page = visit(browser, site, viewport={"width": 1280, "height": 800})
    expect(page.get_by_role("heading", level=1)).to_contain_text("can't fail over now")
    assert order(page, names) == names
    page.close()


def test_gates_that_are_not_known_need_a_look(browser: Browser, site: Site) -> None:
    status = samples.well(time.time())
    site.show(replace(status, assessment=replace(status.assessment, gates={})))
    page = visit(browser, site)
    expect(page.locator("#pool-count")).to_have_text("3 of 3 pools need a look")
    expect(page.locator("#picture")).not_to_contain_text("as desired:")
    page.close()


def test_only_commands_look_like_commands_and_a_runbook_is_a_link(browser: Browser, site: Site) -> None:
    prose = ["Wait: it clears by itself.", "Keep it shut: arc-monitor explain west-1 says how to fail back."]
    commands = [f"{program}do it" for program in COMMANDS]
    found = samples.finding(
        "StaleSession",
        Subject(SubjectKind.MEMBER, "linux-x64@west-1"),
        time.time(),
        hints=(*prose, *commands, f"In a quiet hour: {commands[0]} now"),
    )
    site.show(with_finding(samples.well(time.time()), found, since=time.time()))
    page = visit(browser, site)
    member = page.locator('[data-key="member:linux-x64@west-1"]')
    member.locator("summary").click()
    expect(member.locator(".hints li")).to_have_count(len(prose) + len(commands) + 1)
    assert member.locator(".hints code").all_inner_texts() == [*commands, f"{commands[0]} now"]
    expect(member.get_by_role("link", name="StaleSession")).to_have_attribute("href", runbook_url("stale-session"))
    page.close()


def test_the_page_shows_a_members_own_runners_and_how_jobs_run_once(browser: Browser, site: Site) -> None:
    site.show(samples.well(time.time()))
    page = visit(browser, site)
    pool = page.get_by_role("article", name="Pool linux-x64")
    said = "Jobs start within 40 s (usual 20 s), 2 wait (oldest 14 s), 2 of 42 failed in 15 min."
    expect(pool.get_by_text(said)).to_have_count(1)
    expect(pool.locator('[data-key="member:linux-x64@east-1"]')).to_contain_text("5 running")
    expect(pool).not_to_contain_text("of 8 busy")
    page.close()


def test_history_shows_repeated_lines_once_and_keeps_all(browser: Browser, site: Site) -> None:
    now = time.time()
    hole = "@east-1 takes jobs but starts no runners: 20 jobs assigned, none started for 6{} s"
    pools = ("linux-x64", "gpu-a100")
    entries = [
        HistoryEntry(now - 5.0, "", "rescue begun", "kim has these runs run again: acme/web#1", by="kim"),
        *(HistoryEntry(now - 20.0, name, "decided alert", name + hole.format(3)) for name in pools),
        *(
            HistoryEntry(now - 21.0, name, f"member {name}@east-1 failed", f"was healthy: X: {name}{hole.format(1)}")
            for name in pools
        ),
        HistoryEntry(now - 60.0, "linux-x64", "decided none", "nothing to do"),
    ]
    site.show(replace(samples.well(now), history=tuple(entries), switches=()))
    page = visit(browser, site)
    lines = page.get_by_role("list", name="History", exact=True).locator("> li")
    expect(lines).to_have_count(2)
    expect(lines.nth(1)).to_contain_text("linux-x64, gpu-a100")
    expect(lines.nth(1)).to_contain_text("east-1 failed was healthy: X: linux-x64@east-1 takes jobs")
    page.get_by_text("Every line: 6").click()
    expect(page.get_by_role("list", name="Every line of history").locator("> li")).to_have_count(6)
    page.close()


IN_SIGHT = """name => {
  const words = document.createTreeWalker(document.getElementById('picture'), NodeFilter.SHOW_TEXT);
  const range = document.createRange();
  while (words.nextNode()) {
    range.selectNodeContents(words.currentNode);
    const box = range.getBoundingClientRect();
    if (words.currentNode.data.includes(name) && box.width > 0 && box.right <= innerWidth) return true;
  }
  return false;
}"""


@pytest.mark.parametrize("width", [360, 390, 1280])
def test_where_jobs_go_is_in_sight_on_every_screen(browser: Browser, site: Site, width: int) -> None:
    """Pools, regions, and whether a gate between them is open: nothing of it needs scrolling sideways."""
    site.show(samples.blocked(time.time()))
    page = visit(browser, site, viewport={"width": width, "height": 740})
    expect(page.locator("#picture")).to_be_visible()
    wanted = ["linux-x64", "gpu-a100", *samples.CLUSTERS.values(), "shut"]
    assert [name for name in wanted if not page.evaluate(IN_SIGHT, name)] == []
    page.close()


@pytest.mark.parametrize("scheme", ["light", "dark"])
def test_it_fits_a_phone(browser: Browser, site: Site, scheme: str) -> None:
    site.show(samples.blocked(time.time()))
    page = visit(browser, site, viewport={"width": 360, "height": 740}, color_scheme=scheme)
    expect(page.locator(".pool").first).to_be_visible()
    page.evaluate("document.querySelectorAll('details').forEach(item => { item.open = true; })")
    assert page.evaluate("document.documentElement.scrollWidth") <= 360
    page.close()


def test_a_page_that_lost_the_daemon_does_not_look_well(browser: Browser, site: Site) -> None:
    site.show(samples.well(time.time() - 120.0))
    page = visit(browser, site)
    expect(page.locator("#link")).to_contain_text("no news for")
    assert page.locator("body.stale").count() == 1
    expect(page.get_by_role("heading", level=1)).to_contain_text("No news for 2 min")
    expect(page.locator(".banner")).not_to_contain_text("No action needed")
    page.close()


def test_the_banner_leads_with_the_command_for_waiting_jobs(browser: Browser, site: Site) -> None:
    site.show(samples.half_dead(time.time()))
    page = visit(browser, site)
    expect(page.locator(".banner h1 + p")).to_contain_text("west-1 can run the jobs: arc-monitor approve p-2ea862f8")
    expect(page.locator(".banner h1 + p").get_by_role("button")).to_have_text("Copy")
    page.close()


def test_a_pool_a_cluster_and_a_switch_have_an_address(browser: Browser, site: Site) -> None:
    now = time.time()
    switch = samples.ended(now)
    site.show(replace(samples.well(now), switches=(switch,)))
    page = visit(browser, site)
    page.get_by_role("link", name="gpu-a100").click()
    assert page.url == f"{site.url}#pool/gpu-a100"
    expect(page.get_by_role("article", name="Pool gpu-a100")).to_be_focused()
    for address, words in (("cluster/east-1", "east-1 is healthy"), (f"switch/{switch.id}", switch.id)):
        page.goto("about:blank")
        page.goto(f"{site.url}#{address}")
        expect(page.locator(f'[id="{address}"]').get_by_text(words)).to_be_in_viewport()
    page.close()
    assert site.complaints == []


def test_the_address_of_a_pool_among_many_opens_it(browser: Browser, site: Site) -> None:
    site.show(samples.large(2, 150, time.time()))
    page = browser.new_page()
    page.goto(f"{site.url}#pool/pool-0000-140")
    expect(page.get_by_role("article", name="Pool pool-0000-140")).to_be_in_viewport()
    page.close()


def dark_cluster(now: float) -> Status:
    """One cluster of 20 has failed, for all of its five pools."""
    subject = Subject(SubjectKind.CLUSTER, "c0004")
    found = samples.finding("RegionDark", subject, now, health=Health.FAILED, sentence="c0004 does not answer.")
    status = with_finding(samples.large(20, 5, now), found, since=now - 60.0)
    hurt = [member for member in status.fleet.members if member.cluster == "c0004"]
    flows = {member.name: Flow(FlowState.STOPPED, waiting=3, oldest=90.0) for member in hurt}
    decisions = {one.pool: Decision(one.pool, DecisionKind.ALERT, found.code, found.sentence, now) for one in hurt}
    return replace(
        status,
        assessment=replace(status.assessment, flows={**status.assessment.flows, **flows}),
        decisions={**status.decisions, **decisions},
        grafana_url="https://grafana.example/",
    )


def test_pools_with_the_same_trouble_share_a_box_and_lead_to_their_dashboards(browser: Browser, site: Site) -> None:
    site.show(dark_cluster(time.time()))
    page = visit(browser, site)
    boxes = page.locator("#pool-list > details")
    expect(boxes).to_have_count(2)
    expect(boxes.nth(0)).to_contain_text("5 pools")
    expect(boxes.nth(0)).to_contain_text("c0004 does not answer. The same in pool-0004-0, pool-0004-1")
    expect(boxes.nth(1)).to_contain_text("45 pools well")
    boxes.nth(0).locator("summary").first.click()
    expect(boxes.nth(0).locator(".pool-folded")).to_have_count(5)
    boxes.nth(0).locator(".pool-folded > summary").first.click()
    link = page.get_by_role("article", name="Pool pool-0004-0").get_by_role("link", name="Grafana")
    expect(link).to_have_attribute("href", "https://grafana.example/d/arc-monitor-pool?var-pool=pool-0004-0")
    page.close()
    assert site.complaints == []


def test_a_command_is_copied_whole(browser: Browser, site: Site) -> None:
    command = "kubectl --context 'east 1' -n arc get pods"
    found = samples.finding(
        "StaleSession", Subject(SubjectKind.MEMBER, "linux-x64@west-1"), time.time(), hints=(command,)
    )
    site.show(with_finding(samples.well(time.time()), found, since=time.time()))
    page = browser.new_page()
    page.context.grant_permissions(["clipboard-read", "clipboard-write"])
    page.goto(f"{site.url}#pool/linux-x64")
    page.locator('[data-key="member:linux-x64@west-1"] summary').click()
    page.get_by_role("button", name=f"Copy {command}").click()
    expect(page.get_by_role("button", name=f"Copy {command}")).to_have_text("Copied")
    expect(page.get_by_role("status")).to_have_text("Copied")
    assert page.evaluate("navigator.clipboard.readText()") == command
    page.close()
