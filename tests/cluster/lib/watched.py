"""Clusters whose processes have http.listen, and the programs of Debian's package prometheus."""

import http.client
import json
import re
import shutil
import subprocess
import time
import urllib.parse
from pathlib import Path

from tests.cluster.lib import processes

ALERTS = Path("packaging/alerts.yml")


def program(name):
    unpacked = Path(__file__).resolve().parents[3] / "tools/build/unpacked/usr/bin" / name
    found = shutil.which(name) or shutil.which(unpacked)
    assert found, f"{name} is missing: ./dev deps unpacks it"
    return found


def get(address, path):
    """Returns the status and the body. The status is None if nothing listens."""
    connection = http.client.HTTPConnection(address, timeout=30)
    try:
        connection.request("GET", path)
        response = connection.getresponse()
        return response.status, response.read().decode()
    except ConnectionError:
        return None, ""
    finally:
        connection.close()


def scrape(address):
    status, text = get(address, "/metrics")
    assert status == 200
    return {line.rpartition(" ")[0]: float(line.rpartition(" ")[2]) for line in text.splitlines() if line[0] != "#"}


class Cluster(processes.Cluster):
    def http(self, key):
        return f"{self.net}.{199 if key == 'router' else 100 + key}:{self.port}"

    def launch(self, key, binary, settings, stderr):
        quick = {} if key == "router" else {"greeting_timeout_ms": 100}
        super().launch(key, binary, {**settings, **quick, "http.listen": self.http(key)}, stderr)


def quick_rules():
    """Returns the rules with short times, and with lower limits for the ages of transactions and points."""
    rules = re.sub(r"for: \w+", "for: 200ms", ALERTS.read_text())
    rules = rules.replace("interval_seconds) + 60", "interval_seconds) + 8")
    return re.sub(r"\[\d+[mh]\]", "[2s]", rules).replace("oldest_seconds > 60", "oldest_seconds > 0.5")


class Prometheus:
    def __init__(self, cluster, jobs):
        """`jobs` has the addresses to scrape, by the names of their jobs."""
        self.address = f"{cluster.net}.250:{cluster.port}"
        (cluster.dir / "alerts.yml").write_text(quick_rules())
        config = {
            "global": {"scrape_interval": "400ms", "evaluation_interval": "200ms"},
            "rule_files": ["alerts.yml"],
            "scrape_configs": [{"job_name": job, "static_configs": [{"targets": list(jobs[job])}]} for job in jobs],
        }
        (cluster.dir / "prometheus.yml").write_text(json.dumps(config))
        with open(cluster.dir / "prometheus.log", "wb") as log:
            words = [program("prometheus"), "--config.file=prometheus.yml", "--storage.tsdb.path=series"]
            words += [f"--web.listen-address={self.address}"]
            cluster.running["prometheus"] = subprocess.Popen(words, cwd=cluster.dir, stderr=log)

    def ask(self, path, **arguments):
        status, text = get(self.address, f"/api/v1/{path}?{urllib.parse.urlencode(arguments)}")
        assert status == 200, (arguments, text)
        return json.loads(text)["data"]

    def firing(self):
        """Returns pairs: the name of an alert, and its instance or else its job."""
        alerts = self.ask("alerts")["alerts"]
        assert not any(re.search("<no value>|error", alert["annotations"]["summary"]) for alert in alerts), alerts
        firing = [alert["labels"] for alert in alerts if alert["state"] == "firing"]
        return {(labels["alertname"], labels.get("instance", labels["job"])) for labels in firing}

    def wait_for(self, *alerts):
        began, missing = time.monotonic(), set(alerts)
        while missing:
            assert time.monotonic() < began + 60, f"{missing} did not fire"
            missing -= self.firing()
            time.sleep(0.1)
        print(f"{alerts} fired within {time.monotonic() - began:.1f} s")

    def wait_for_end(self, *alerts):
        began = time.monotonic()
        while firing := self.firing() & set(alerts):
            assert time.monotonic() < began + 60, f"{firing} did not end"
            time.sleep(0.1)
        print(f"{alerts} ended within {time.monotonic() - began:.1f} s")
