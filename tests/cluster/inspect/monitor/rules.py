#!/usr/bin/python3 -B
"""promtool accepts the alert rules. Each alert fires after its time, ends with its cause, and has its page."""

import json
import os
import re
import subprocess
import tempfile
from pathlib import Path

from tests.cluster.lib.long import IS_LONG
from tests.cluster.lib.watched import ALERTS, program

STEP_S = 30
BACKUP = 'torc_backup_timestamp_seconds{job="node"}'


def steps(*parts):
    """Makes a series of pairs: a value, and for how many seconds it stays."""
    return " ".join(f"{value}x{seconds // STEP_S - 1}" for value, seconds in parts)


def rising(*parts):
    """Makes a series of pairs: by how much it rises in each step, and for how many seconds."""
    values = [0]
    for rise, seconds in parts:
        values += [values[-1] + rise * (i + 1) for i in range(seconds // STEP_S)]
    return " ".join(map(str, values))


def fault(good, bad):
    """The fault begins after 10 minutes, and ends after 40."""
    return steps((good, 600), (bad, 1800), (good, 1200))


def steady(value):
    return steps((value, 3600))


def around(wait_s, linger_s=0):
    """When an alert about such a fault is silent, and when it fires."""
    return [600 + wait_s - STEP_S, 2400 + linger_s], [600 + wait_s, 2400 + linger_s - 2 * STEP_S]


def vanishing(value):
    """The series is missing during the fault, as that of a target that is down or has left discovery."""
    return f"{steps((value, 600))} stale _x59 {steps((value, 1200))}"


def lag(good_s, bad_s):
    """A time that is so far behind the clock, outside the fault and during it."""
    return " ".join(str(at - (bad_s if 600 <= at < 2400 else good_s)) for at in range(0, 3600, STEP_S))


def following(name, point):
    """The series of a history or a standby with a point every 10 seconds."""
    return {f"torc_{name}_on": steady(1), f"torc_{name}_interval_seconds": steady(10),
            f"torc_{name}_point_timestamp_seconds": point}


NEVER = list(range(0, 3600, 60)), []

# The alert, its series, the times in seconds at which it is silent, and those at which it fires.
CASES = [
    # Prometheus has never had an answer.
    ("TorcClusterDown", {"up": fault(1, 0)}, *around(60)),
    # All nodes are down, and a router answers.
    ("TorcClusterDown", {"up": steady(1), "torc_groups": vanishing(4)}, *around(60)),
    # All targets leave discovery.
    ("TorcClusterDown", {f'{name}{{job="kv"}}': vanishing(1) for name in ("up", "torc_groups", "torc_build_info")},
     *around(60)),
    ("TorcClusterDown", {"up": vanishing(1), 'up{job="other"}': steady(1)}, *around(60)),
    ("TorcClusterDown", {"up": steady(1), "torc_groups": steady(4), 'up{job="other"}': fault(1, 0)}, *NEVER),
    ("TorcNoRouter", {'torc_routers{state="serving"}': fault(2, 0), "torc_routers_expected": steady(1)}, *around(60)),
    # The cluster has only programs with libtorc.
    ("TorcNoRouter", {'torc_routers{state="serving"}': steady(0), "torc_routers_expected": steady(0)}, *NEVER),
    # The nodes are of an earlier version.
    ("TorcNoRouter", {"torc_groups": steady(4), "torc_groups_unreachable": vanishing(0)}, *around(60)),
    # Only the scrape of the router fails.
    ("TorcNoRouter", {'torc_routers{state="serving"}': steady(1), "torc_routers_expected": steady(1),
                      "torc_groups_unreachable": vanishing(0)}, *NEVER),
    ("TorcShardLeaderless",
     {"torc_groups": steady(4), "torc_groups_led": fault(4, 3), "torc_groups_leaderless": fault(0, 1)}, *around(30)),
    # One node is cut off, and the others serve.
    ("TorcShardLeaderless",
     {"torc_groups": steady(4), "torc_groups_led": steady(4), "torc_groups_leaderless": fault(0, 4)}, *NEVER),
    # The scrape of a leader fails.
    ("TorcShardLeaderless",
     {"torc_groups": steady(4), "torc_groups_led": fault(4, 3), "torc_groups_leaderless": steady(0)}, *NEVER),
    ("TorcShardUnreachable", {"torc_groups_unreachable": fault(0, 1), "torc_map_version": steady(1)}, *around(30)),
    ("TorcShardUnreachable", {"torc_groups_unreachable": steady(0), "torc_map_version": fault(1, 0)}, *around(30)),
    # A new node has no map yet.
    ("TorcShardUnreachable", {"torc_map_version": steady(0)}, *NEVER),
    ("TorcCommandsTimeOut",
     {'torc_command_errors_total{code="TIMEOUT"}': rising((0, 600), (8, 1800), (0, 1200)),
      'torc_command_errors_total{code="UNKNOWN"}': rising((0, 600), (8, 1800), (0, 1200)),
      "torc_command_seconds_count": rising((1000, 3600))}, [900, 2460], [960, 2400]),
    ("TorcCommandsTimeOut",
     {'torc_command_errors_total{code="TIMEOUT"}': rising((9, 3600)),
      'torc_command_errors_total{code="other"}': rising((500, 3600)),
      "torc_command_seconds_count": rising((1000, 3600))}, *NEVER),
    ("TorcShardFailing", {'torc_groups_failing{reason="timeouts"}': fault(0, 1)}, *around(120, 60)),
    ("TorcShardFailing", {'torc_groups_failing{reason="overload"}': steps((0, 600), (1, 30), (0, 2970))}, *NEVER),
    ("TorcShardFailing", {'torc_groups_failing{reason="unreachable"}': fault(0, 1)}, *NEVER),
    ("TorcLinkDown", {"torc_nodes_proxied": fault(0, 1)}, *around(300)),
    ("TorcDiskFull", {"torc_disk_free_bytes": fault(100, 99), "torc_disk_needed_bytes": steady(100)}, *around(30)),
    ("TorcStateDamaged", {"torc_state_damaged": fault(0, 1)}, *around(0, 300)),
    ("TorcCopyDiffers", {"torc_copies_differing": fault(0, 1)}, *around(0)),
    ("TorcTransactionOld", {"torc_transaction_oldest_seconds": fault(60, 61)}, *around(0)),
    ("TorcProcessDown", {"up": fault(1, 0)}, *around(120)),
    ("TorcProcessDown", {'up{job="kv"}': fault(1, 0), 'torc_build_info{job="kv"}': steps((1, 600))}, *around(120)),
    ("TorcProcessDown", {'up{job="other"}': fault(1, 0)}, *NEVER),
    ("TorcRouterNotServing", {'torc_routers{state="refused"}': fault(0, 1)}, *around(300)),
    ("TorcRouterNotServing", {'torc_routers{state="stopped"}': fault(0, 1)}, *NEVER),
    ("TorcShardDegraded", {"torc_groups_degraded": fault(0, 1)}, *around(900)),
    ("TorcShardMisplaced", {"torc_groups_misplaced": fault(0, 1)}, *around(900)),
    # The disk would be full in 14 hours, until somebody makes room.
    ("TorcDiskFillsUp",
     {"torc_disk_free_bytes": "5100-3x79 9000x39", "torc_disk_needed_bytes": steady(100)}, [1770, 2700], [1860]),
    # The disk would be full in two days.
    ("TorcDiskFillsUp", {"torc_disk_free_bytes": "17380-3x119", "torc_disk_needed_bytes": steady(100)}, *NEVER),
    # Two nodes lead shards. Another database has more bytes and no quota.
    ("TorcQuotaNear", {'torc_database_bytes{database="3",node="1"}': fault(39, 40),
                       'torc_database_bytes{database="3",node="2"}': steady(40),
                       'torc_database_bytes{database="0"}': steady(1000),
                       'torc_database_quota_bytes{database="3",node="1"}': steady(100),
                       'torc_database_quota_bytes{database="3",node="2"}': steady(100)}, *around(60)),
    ("TorcSyncSlow",
     {'torc_log_sync_seconds_bucket{le="0.1"}': rising((995, 600), (900, 1800), (995, 1200)),
      'torc_log_sync_seconds_bucket{le="0.25"}': rising((1000, 3600)),
      'torc_log_sync_seconds_bucket{le="+Inf"}': rising((1000, 3600))}, [1200, 2700], [1260, 2400]),
    # The limit changes after 10 minutes.
    ("TorcPacingLasts", {'torc_pacing{limit="disk"}': steps((0, 600), (1, 600), (0, 2400)),
                         'torc_pacing{limit="loop"}': steps((0, 1200), (1, 1200), (0, 1200))}, *around(900)),
    ("TorcClockWrong", {"torc_clock_offset_seconds": fault(2, -2.5)}, *around(120)),
    # It has 14 days left after 10 minutes, and is renewed after 40.
    ("TorcCertificateExpires",
     {"torc_tls_expiry_timestamp_seconds": steps((14 * 86400 + 599, 2400), (90 * 86400, 1200))}, *around(0)),
    ("TorcCertificateExpires", {"torc_tls_expiry_timestamp_seconds": steady(0)}, *NEVER),
    ("TorcRouterRefusesClients", {"torc_refuses_clients": fault(0, 1)}, *around(120, 60)),
    ("TorcCertificateNotLoaded", {"torc_tls_reload_ok": fault(1, 0)}, *around(120)),
    ("TorcHistoryBehind", following("history", lag(90, 91)), *around(300)),
    ("TorcHistoryBehind", following("history", lag(-90, -91)), *around(300)),
    # The history is on, and the node has no report.
    ("TorcHistoryBehind", {**following("history", steady(0)), "torc_history_on": fault(0, 1)}, *around(300)),
    ("TorcJournalFillsUp", {"torc_journal_fill_percent": fault(50, 51)}, *around(60)),
    ("TorcStandbyPromoted", {"torc_standby_promoted": fault(0, 1)}, *around(0)),
    ("TorcStandbyNotPromotable", {"torc_standby_not_promotable": fault(0, 1)}, *around(300)),
    ("TorcStandbyBehind", {**following("standby", lag(90, 91)), "torc_standby_paused": steady(0)}, *around(300)),
    ("TorcStandbyBehind", {**following("standby", lag(3690, 3691)), "torc_standby_paused": steady(1)}, *around(300)),
    ("TorcStandbyBehind",
     {**following("standby", steady(0)), "torc_standby_paused": steady(0), "torc_standby_on": steady(0)}, *NEVER),
]

# The times of these cases are in minutes, so that promtool needs few steps for a day.
SLOW_CASES = [
    # One backup is taken after an hour, and the next after 30.
    ("TorcBackupOld", {BACKUP: steps((0, 60), (3600, 29 * 60), (30 * 3600, 60))},
     [0, 27 * 60, 30 * 60], [27 * 60 + 30, 29 * 60]),
    ("TorcBackupOld", {BACKUP: steps((0, 30 * 60))}, [29 * 60], []),
    # The clock of the backup was 30 hours ahead.
    ("TorcBackupOld", {BACKUP: steps((30 * 3600, 60))}, [], [0]),
    ("TorcBackupMissing", {BACKUP: steps((0, 120), (7200, 120))}, [30, 120, 210], [60, 90]),
    # Prometheus gets the metric only after two hours.
    ("TorcBackupMissing", {"torc_groups": steps((4, 240)), BACKUP: "_ _ _ _ 1 1 1 1"}, [30, 120, 210], [60, 90]),
    # A history is turned on after two hours.
    ("TorcBackupMissing", {"torc_groups": steps((4, 240)), "torc_history_on": steps((0, 120), (1, 120)),
                           "torc_standby_on": steps((0, 240))}, [30, 120, 210], [60, 90]),
]


def labelled(series):
    name, _, labels = series.rstrip("}").partition("{")
    labels = [labels, 'instance="a"', "" if "job=" in labels else 'job="torc"']
    return f"{name}{{{','.join(filter(None, labels))}}}"


def case_of(unit, alert, series, silent, firing):
    query = f'count(ALERTS{{alertname="{alert}",alertstate="firing"}}) or vector(0)'
    return {
        "name": alert,
        "interval": f"{STEP_S}{unit}",
        "input_series": [{"series": labelled(name), "values": values} for name, values in series.items()],
        "promql_expr_test": [
            {"expr": query, "eval_time": f"{at}{unit}", "exp_samples": [{"labels": "{}", "value": int(at in firing)}]}
            for at in silent + firing
        ],
    }


def test_file(folder, rules, unit, cases):
    """Writes a test for promtool, with the rules that it evaluates."""
    name = Path(folder) / f"{cases[0][0]}-{unit}"
    name.with_suffix(".yml").write_text(rules)
    name.write_text(json.dumps({"rule_files": [name.name + ".yml"], "evaluation_interval": f"{STEP_S}{unit}",
                                "tests": [case_of(unit, *case) for case in cases]}))
    return name


def rule_alone(rules, alert):
    rule = re.search(rf"^( +)- alert: {alert}\n(\1 .*\n)+", rules, flags=re.M)[0]
    return f"groups:\n  - name: alone\n    rules:\n{rule}"


def main():
    rules = ALERTS.read_text()
    alerts = re.findall(r"- alert: (\w+)", rules)
    assert set(alerts) == {alert for alert, _, _, firing in CASES + SLOW_CASES if firing}
    assert re.findall(r"runbook_url: (.*)", rules) == [f"docs/reference/alerts.md#{alert.lower()}" for alert in alerts]
    assert re.findall(r"^### (.*)", Path("docs/reference/alerts.md").read_text(), flags=re.M) == alerts

    subprocess.run([program("promtool"), "check", "rules", "--lint-fatal", ALERTS], check=True)
    # promtool evaluates all rules at each step. So without --long a case gets only the rule that it checks.
    with tempfile.TemporaryDirectory(dir=os.environ.get("TEST_TMPDIR")) as folder:
        files = [
            test_file(folder, rules if IS_LONG else rule_alone(rules, alert), unit, own)
            for cases, unit in ((CASES, "s"), (SLOW_CASES, "m"))
            for alert in alerts
            if (own := [case for case in cases if case[0] == alert])
        ]
        subprocess.run([program("promtool"), "test", "rules", *files], check=True)


main()
