#!/usr/bin/python3 -B
"""Plays the commands of kubectl that docs/run/kubernetes.md has, and the controllers behind them.

Each command does all its work before it ends. A rollout happens only in `rollout status`. It ignores minReadySeconds,
as older controllers do under podManagementPolicy: Parallel.
"""

import base64
import copy
import json
import sys
from concurrent.futures import ThreadPoolExecutor, as_completed
from pathlib import Path

import yaml

from kubelet import STATE, WAIT_S, Pod, load, load_all, store
from tests.cluster.lib.waiting import wait_until

KINDS = {"statefulset": "StatefulSet", "deployment": "Deployment"}


def pods_of(owner=None):
    return [Pod(item) for item in load_all("Pod") if owner in (None, item["owner"])]


def publish_names():
    """Plays the name server with /etc/hosts. The name of an ordinary Service leads to its ready pods."""
    lines, namespace = ["127.0.0.1 localhost"], (STATE / "namespace").read_text()
    for service in load_all("Service"):
        spec, name = service["spec"], f"{service['metadata']['name']}.{namespace}.svc"
        for pod in pods_of():
            if spec["selector"].items() <= pod.item["metadata"]["labels"].items() and (
                    spec.get("publishNotReadyAddresses")
                    or "terminating" not in pod.item and pod.status() is None and pod.is_ready()):
                is_named = spec.get("clusterIP") == "None" and pod.spec.get("subdomain") == service["metadata"]["name"]
                lines.append(f"{pod.ip} {pod.name}.{name}" if is_named else f"{pod.ip} {name}")
    with open(STATE / "hosts", "r+") as hosts:  # The pods have mounted this very file.
        hosts.write(("\n".join(lines) + "\n").ljust(2000, "\n"))


def start(owner, ordinal):
    name, spec = owner["metadata"]["name"], owner["spec"]
    number = 2 + len(list(STATE.glob("pod*")))
    item = copy.deepcopy(spec["template"])
    item.update(kind="Pod", owner=name, ordinal=ordinal, number=number, template=spec["template"],
                claims=[claim["metadata"]["name"] for claim in spec.get("volumeClaimTemplates", [])])
    item["metadata"].update(name=f"{name}-{ordinal}" if "serviceName" in spec else f"{name}-7d9c6b5f48-x{number:04}",
                            namespace=(STATE / "namespace").read_text())
    item["spec"].update(nodeName=f"ip-10-0-{ordinal}-17.eu-central-1.compute.internal",
                        subdomain=spec.get("serviceName"))
    pod = Pod(item)
    pod.start()
    publish_names()
    return pod


def stop(pod):
    """A pod that is terminating leaves an ordinary Service at once, but keeps its name in a headless one."""
    store({**pod.item, "terminating": True})
    publish_names()
    pod.stop()
    pod.forget()
    publish_names()


def delete(names):
    """All pods terminate at once, and each comes back when it has ended."""
    with ThreadPoolExecutor(len(names)) as pool:
        ending = {pool.submit(pod.stop): pod for pod in [Pod(load("Pod", name)) for name in names]}
        for future in as_completed(ending):
            future.result()
            ending[future].forget()
            start_missing()


def start_missing():
    for owner in load_all("StatefulSet") + load_all("Deployment"):
        there = [pod.item["ordinal"] for pod in pods_of(owner["metadata"]["name"])]
        for ordinal in range(owner["spec"]["replicas"]):
            if ordinal not in there:
                pod = start(owner, ordinal)
                if owner["kind"] == "StatefulSet" and owner["spec"].get("podManagementPolicy") != "Parallel":
                    wait_until(pod.is_ready, f"{pod.name} is ready", WAIT_S)


def create(words):
    kind, name = ("ConfigMap", words[1]) if words[0] == "configmap" else ("Secret", words[2])
    paths = [Path(word.removeprefix("--from-file=")) for word in words if word.startswith("--from-file=")]
    files = {path.name: base64.b64encode(path.read_bytes()).decode() for path in paths}
    item = {"kind": kind, "metadata": {"name": name}, "data" if kind == "Secret" else "binaryData": files}
    if "--dry-run=client" in words:
        print(json.dumps(item))
    else:
        assert load(kind, name) is None
        store(item)


def apply(path):
    files = [] if path == "-" else sorted(Path(path).glob("*.yaml")) or [Path(path)]
    for text in [file.read_text() for file in files] or [sys.stdin.read()]:
        for item in yaml.safe_load_all(text):
            store(item)
    for pod in pods_of():
        pod.project()
    start_missing()


def rollout(verb, kind, name):
    owner = load(KINDS[kind], name)
    if verb == "restart":
        owner["spec"]["template"]["metadata"]["annotations"] = {"restartedAt": len(list(STATE.glob("pod*")))}
        store(owner)
        return
    stops_first = kind == "statefulset" or owner["spec"].get("strategy") == {"type": "Recreate"}
    for old in reversed(pods_of(name)):
        is_outdated = old.item["template"] != owner["spec"]["template"]
        if is_outdated and stops_first:
            stop(old)
        pod = start(owner, old.item["ordinal"]) if is_outdated else old
        wait_until(pod.is_ready, f"{pod.name} is ready", WAIT_S)
        if is_outdated and not stops_first:
            stop(old)
    publish_names()


def main():
    match sys.argv[1:]:
        case ["create", "namespace", name]:
            (STATE / "namespace").write_text(name)
        case ["config", "set-context", "--current", option]:
            assert option == f"--namespace={(STATE / 'namespace').read_text()}"
        case ["create", *words]:
            create(words)
        case ["apply" | "replace", "-f", path]:
            apply(path)
        case ["rollout", "restart" | "status" as verb, owner]:
            rollout(verb, *owner.split("/"))
        case ["exec", owner, "--", *words]:
            sys.exit(pods_of(owner.removeprefix("deployment/"))[0].run(words))
        case ["delete", "pvc", name, "--wait=false"]:  # The volume goes when its pod has ended.
            (STATE / "disk" / name / "lost+found/deleted").touch()
        case ["delete", "pod", *names]:
            delete(names)
        case words:
            sys.exit(f"this kubectl does not know {words}")


if __name__ == "__main__":
    main()
