#!/usr/bin/python3
"""The questions before harm, and `torc-admin report`. The cases share one cluster, and the last one breaks it."""

import hashlib
import json
import re

import redis

import machines
from tests.cluster.lib.waiting import wait_until

PASSWORD, TYPO, NAME, VALUE = "shop-s3cret", "typed-as-a-user-name", "session:4711-t0ken", "card-4111-1111"


def harm_is_asked_about_on_a_terminal(site):
    cluster = site.admin("status")["cluster"]
    wait_until(lambda: [router["state"] for router in site.admin("status")["routers"]] == ["serving"] * 3, "routers")
    said = site.type("torc-admin access revoke router --profile prod", answer="no", expect=1)
    assert f"Cluster: prod (id {cluster})" in said and "no other router serves" in said
    assert all(f"the router at {site.hosts[host]}:" in said for host in "abc")

    site.run("echo other >other")
    said = site.type("torc-admin user set default --password-file other --profile prod", answer="no", expect=1)
    assert "'default'" in said and "old password" in said
    assert "[yes/no]" not in site.type("torc-admin user set ops on --new --profile prod")
    assert "'ops'" in site.type("torc-admin user delete ops --profile prod", answer="no", expect=1)
    assert "ops" in site.run("torc-admin user list --profile prod")
    assert site.admits("a", **site.secrets())
    assert "Deleted" in site.type("torc-admin user delete ops --profile prod")


def scripts_give_a_yes(site):
    site.run("torc-admin access add job --role reader --file job.key --profile prod\n"
             "torc-admin user set ops on --new --profile prod; torc-admin user set ops off --yes --profile prod")
    assert "is revoked" in site.run("torc-admin access revoke job --yes --profile prod")
    assert "Deleted" in site.run("torc-admin user delete ops --yes --profile prod")


def a_lockout_is_warned_of(site):
    def user_set(rules):
        return site.run(f"torc-admin user set --yes --profile prod -- {rules}")

    def warns():
        return any("no user can log in" in warning for warning in site.admin("status")["warnings"])

    assert not warns()
    assert "warning: Clients of the user 'default'" in user_set("default off")
    wait_until(warns, "status warns of the lockout")
    assert "warning: no user can log in" in site.run("torc-admin status --profile prod")

    # A viewer may not read users, whatever the name of its file.
    site.run("mkdir view; torc-admin access add view --role viewer --file view/admin.key --profile prod")
    site.run("torc-admin status --profile prod --key-file view/admin.key")
    assert "warning: Each operator" in site.run("torc-admin access revoke view --yes --profile prod")

    user_set("app on nopass '~*' +get")
    wait_until(lambda: not warns(), "another user works")
    for harm, cure in ("-@all", "+get"), ("resetpass", "nopass"):
        user_set(f"app {harm}")
        wait_until(warns, f"status warns after {harm}")
        user_set(f"app {cure}")
        wait_until(lambda: not warns(), f"status is quiet after {cure}")
    assert "warning" not in user_set("default on")
    site.run("torc-admin user delete app --yes --profile prod")
    wait_until(lambda: site.admits("a", **site.secrets()), "the router admits `default` again")


def plant(site):
    """Has secrets and data pass through the routers in all ways that leave a line in a log."""
    site.run(f"echo {PASSWORD} | torc-admin user set shop --password-file - --profile prod -- on '~shop:*' +@all")
    secrets = site.secrets()
    site.client("a", **secrets).set(NAME, VALUE)
    shop = {**secrets, "username": "shop", "password": PASSWORD}
    wait_until(lambda: succeeds(site.client("a", **shop).ping), "the router knows the user")
    assert not succeeds(site.client("a", **shop).set, NAME, VALUE)
    assert not succeeds(site.client("a", **{**shop, "username": TYPO}).ping)
    log = next((site.dir / site.hosts["a"]).rglob("router-1.log"))
    wait_until(lambda: NAME in log.read_text() and "unknown_user" in log.read_text(), "the router has logged both")
    (site.dir / "wrong.yaml").write_text(f"clients_max: {PASSWORD}\n")
    assert PASSWORD in site.run("torc-router --config wrong.yaml 2>&1 | tee wrong.log", expect=None)
    return log


def succeeds(function, *arguments):
    try:
        return function(*arguments)
    except redis.RedisError:
        return False


def secrets_of(site):
    found = [PASSWORD, TYPO, NAME, VALUE, NAME.encode().hex(), site.secrets()["password"]]
    found += [hashlib.sha256(password.encode()).hexdigest() for password in (PASSWORD, found[-1])]
    for name in ("cluster.key", "router.key", "admin.key"):
        found += re.findall(r"secret\w*:? +(\w{64})", (site.dir / "prod" / name).read_text()) or [None]
    return found + [(site.dir / "prod" / name).read_text().splitlines()[1] for name in ("tls.key", "ca.key")]


def a_report_has_no_secrets(site):
    log = plant(site)
    site.run(f"torc-admin report whole.json --log {log} --log wrong.log --log prod/invite --profile prod")
    text = (site.dir / "whole.json").read_text()
    assert [secret for secret in secrets_of(site) if secret in text] == []
    report = json.loads(text)
    assert report["missing"] == [] and len(report["nodes"]) == 3 and "config" in report["status"]
    for node in report["nodes"]:
        assert "started" in [event["event"] for event in node["events"]]
        assert any(line.startswith("torc_log_sync_seconds") for line in node["metrics"])
    assert "audit_denied" in [event["event"] for event in report["logs"][0]["events"]]
    assert "exists already" in site.run("torc-admin report whole.json --profile prod", expect=2)

    site.run("torc-admin access add eye --role viewer --file eye.key --profile prod")
    wait_until(lambda: "only to an admin key" in site.run("rm -f eye.json; torc-admin report eye.json --profile prod "
                                                          "--key-file eye.key"), "a viewer gets no events")


def a_report_is_made_without_a_majority(site):
    site.kill("b")
    site.kill("c")
    assert len(site.admin("report half.json")["missing"]) == 2
    report = json.loads((site.dir / "half.json").read_text())
    assert len(report["nodes"]) == 1 and report["nodes"][0]["events"]
    assert [node["answers"] for node in report["status"]["nodes"]].count(False) == 2


machines.run(harm_is_asked_about_on_a_terminal, scripts_give_a_yes, a_lockout_is_warned_of,
             a_report_has_no_secrets, a_report_is_made_without_a_majority)
