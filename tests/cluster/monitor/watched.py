"""Clusters whose processes have http.listen, and the programs of Debian's package prometheus."""

import http.client
import shutil
import sys
from pathlib import Path

sys.path.insert(0, "tests/cluster/by_hand")
import processes  # noqa: E402

ALERTS = Path("monitor/alerts.yml")


def program(name):
    unpacked = Path(__file__).resolve().parents[3] / "build/unpacked/usr/bin" / name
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


def run(kind, *cases):
    """Does what processes.run does, with another class of clusters."""
    processes.Cluster = kind
    processes.run(*cases)
