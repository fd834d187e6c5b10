#!/usr/bin/python3 -B
"""Renders the chart with good and wrong values, and checks the plain manifests and the stop hook."""

import functools
import os
import re
import runpy
import shutil
import signal
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

import yaml

from tests.cluster.lib.processes import ADMIN

RENDER = "packaging/helm/manifests.py"
CHART = "packaging/helm/torc"
HELM = runpy.run_path(RENDER)["find_helm"]()
LOADER = getattr(yaml, "CSafeLoader", yaml.SafeLoader)
OPERATOR = "--api-versions", "monitoring.coreos.com/v1"
EVERYTHING = "history.enabled=true,prometheus.podMonitor=true,prometheus.rules=true"


@functools.cache
def helm(values, *more, release="torc"):
    return subprocess.run([HELM, "template", release, CHART, "--namespace=shop", "--set=image=example/torc:1",
                           f"--set={values}", *more], capture_output=True, text=True)


def by_name(text):
    return {f"{item['kind']}/{item['metadata']['name']}": item for item in yaml.load_all(text, LOADER) if item}


def render(values="", *more, **release):
    done = helm(values, *more, **release)
    assert done.returncode == 0, done.stderr
    return by_name(done.stdout)


def pod_of(item):
    return item["spec"]["template"]["spec"]


def container_of(item):
    return pod_of(item)["containers"][0]


def plain():
    return by_name("\n---\n".join(path.read_text() for path in Path("packaging/kubernetes").glob("*.yaml")))


class PlainManifests(unittest.TestCase):
    def test_they_are_current(self):
        subprocess.run([sys.executable, "-B", RENDER, "--check"], check=True)

    def test_they_keep_their_names_and_what_kubernetes_cannot_change(self):
        objects = plain()
        self.assertEqual(sorted(objects), [
            "ConfigMap/torc-node", "ConfigMap/torc-router", "Deployment/torc-admin", "Deployment/torc-router",
            "PodDisruptionBudget/torc-node", "PodDisruptionBudget/torc-router", "Service/torc", "Service/torc-nodes",
            "StatefulSet/torc-node"])
        for name in "Deployment/torc-admin", "Deployment/torc-router", "StatefulSet/torc-node":
            self.assertEqual(objects[name]["spec"]["selector"], {"matchLabels": {
                "app.kubernetes.io/name": "torc", "app.kubernetes.io/component": name.partition("-")[2]}})
        nodes = objects["StatefulSet/torc-node"]["spec"]
        self.assertEqual((nodes["replicas"], nodes["serviceName"], nodes["podManagementPolicy"]),
                         (3, "torc-nodes", "Parallel"))
        self.assertEqual(nodes["volumeClaimTemplates"], [{"metadata": {"name": "data"}, "spec": {
            "accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "50Gi"}}}}])
        self.assertFalse([name for name, item in objects.items() if "namespace" in item["metadata"]])


class StopHook(unittest.TestCase):
    def status(self, *answers):
        """Runs the nodes' hook. In each of its rounds, the name server knows the names that match the next pattern."""
        hook = container_of(plain()["StatefulSet/torc-node"])["lifecycle"]["preStop"]["exec"]["command"]
        with tempfile.TemporaryDirectory(dir=os.environ.get("TEST_TMPDIR")) as folder:
            Path(folder, "answers").write_text("\n".join(["", *answers, ""]))
            for name, script in {
                "sleep": "sed -i 1d answers; [ -s answers ] || kill $PPID",
                "getent": 'echo "$2" | grep -qx "$(head -1 answers)"',
                "torc-admin": "while [ -s answers ]; do /bin/sleep 0.05; done",
            }.items():
                Path(folder, name).write_text(f"#!/bin/sh\n{script}\n")
                Path(folder, name).chmod(0o755)
            return subprocess.run(hook, cwd=folder, env={"PATH": f"{folder}:/usr/bin:/bin", "NAMESPACE": "shop"},
                                  timeout=120).returncode

    def test_it_gives_up_only_when_the_service_stays_deleted(self):
        well, down, deleted = r"kubernetes.default.svc\|torc-nodes.shop.svc", "nothing", "kubernetes.default.svc"
        self.assertEqual(self.status(*[deleted] * 6), -signal.SIGTERM)
        self.assertEqual(self.status(*[well] * 7, *[down] * 7, *[deleted] * 5, down, *[deleted] * 5), 0)


class Families(unittest.TestCase):
    def hosts(self, objects, component, pod_ip):
        """Runs the container's command with a stand-in for the server. Returns the hosts at which that would listen."""
        owner = objects[{"node": "StatefulSet/torc-node", "router": "Deployment/torc-router"}[component]]
        with tempfile.TemporaryDirectory(dir=os.environ.get("TEST_TMPDIR")) as folder:
            for name, script in {"install": "", "torc-shard": 'echo "$@"', "torc-router": 'echo "$@"'}.items():
                Path(folder, name).write_text(f"#!/bin/sh\n{script}\n")
                Path(folder, name).chmod(0o755)
            words = subprocess.check_output(container_of(owner)["command"], text=True,
                                            env={"PATH": f"{folder}:/usr/bin:/bin", "POD_IP": pod_ip}).split()
        settings = yaml.safe_load(objects[f"ConfigMap/torc-{component}"]["data"][f"{component}.yaml"])
        settings.update(word.split("=") for word in words if "=" in word)
        return {name: value.removeprefix("tcp://").rpartition(":")[0].replace("*", "0.0.0.0")
                for name, value in settings.items() if name.endswith("listen") and value}

    def test_a_pod_opens_ipv6_only_if_its_first_address_is_of_ipv6(self):
        """So new manifests do not make a cluster on pods with both families reachable in a new way."""
        for component in "node", "router":
            for pod_ip, host in ("10.1.0.7", "0.0.0.0"), ("fd00::7", "[::]"):
                self.assertEqual(set(self.hosts(plain(), component, pod_ip).values()), {host})

    def test_a_service_with_both_families_opens_the_ports_for_clients(self):
        self.assertEqual(self.hosts(render("service.ipFamilyPolicy=PreferDualStack"), "router", "10.1.0.7"),
                         {"resp.tls_listen": "[::]", "resp.cluster_listen": "[::]", "http.listen": "0.0.0.0"})

    def test_other_settings_restart_the_routers(self):
        before, after = render(), render("service.ipFamilyPolicy=PreferDualStack")
        self.assertEqual({name for name in before if before[name] != after[name]},
                         {"ConfigMap/torc-router", "Service/torc", "Deployment/torc-router"})


class UsualValues(unittest.TestCase):
    def of_file(self, text):
        with tempfile.NamedTemporaryFile("w", dir=os.environ.get("TEST_TMPDIR")) as file:
            print(text, file=file, flush=True)
            done = subprocess.run([HELM, "template", "torc", CHART, "-f", file.name], capture_output=True, text=True)
        self.assertTrue(done.returncode == 0 and "warning" not in done.stderr, done.stderr)
        return by_name(done.stdout)

    def test_the_chart_is_a_dependency_with_a_condition(self):
        with tempfile.TemporaryDirectory(dir=os.environ.get("TEST_TMPDIR")) as shop:
            shutil.copytree(CHART, f"{shop}/charts/torc")
            Path(shop, "Chart.yaml").write_text("{apiVersion: v2, name: shop, version: 1.0.0, dependencies: "
                                                "[{name: torc, version: '>0.0.0', condition: torc.enabled}]}")
            Path(shop, "values.yaml").write_text("torc: {enabled: true, image: {repository: own}, tls: {names: null}}")
            objects = by_name(subprocess.check_output([HELM, "template", "shop", shop]))
        self.assertIn("StatefulSet/shop-torc-node", objects)

    def test_the_image_may_come_in_parts(self):
        version = yaml.safe_load(Path(CHART, "Chart.yaml").read_text())["appVersion"]
        for parts, image in {"": f"torc:{version}", "registry: r.org, tag: 20270108": "r.org/torc:20270108",
                             "digest: 'sha256:0a'": "torc@sha256:0a"}.items():
            objects = self.of_file(f"image: {{repository: torc, pullPolicy: Always, {parts}}}")
            container = container_of(objects["StatefulSet/torc-node"])
            self.assertEqual((container["image"], container["imagePullPolicy"]), (image, "Always"))

    def test_they_reach_the_objects_and_leave_the_selectors_alone(self):
        objects = self.of_file("""
            image: torc
            imagePullSecrets: [login]
            fullnameOverride: kv
            commonLabels: {team: shop, app.kubernetes.io/name: other}
            podAnnotations: {scrape: true, port: 10000000}
            priorityClassName: high
            nodeSelector: {pool: 1}
            tolerations: [{operator: Exists}]
            nodes:
              storage: 1.5Ti
              storageClass:
              resources: {limits: {memory: 2G}}
              podLabels: {tier: data}
              affinity: {podAntiAffinity: {requiredDuringSchedulingIgnoredDuringExecution: [{topologyKey: rack}]}}
            routers: {cpu: 0.5, nodeSelector: , priorityClassName: low}
            service: {annotations: {internal: true}, ipFamilyPolicy: , loadBalancerSourceRanges: [10.0.0.0/8]}
            history: {enabled: true, options: }
            tls: {names: }""")
        for item in objects.values():
            self.assertRegex(item["metadata"]["name"], "^kv")
            self.assertEqual(item["metadata"]["labels"]["team"], "shop")
            if "template" in item.get("spec", {}):
                marks, pod = item["spec"]["template"]["metadata"], pod_of(item)
                selector = item["spec"]["selector"]["matchLabels"]
                self.assertTrue(len(selector) == 2 and selector.items() < marks["labels"].items())
                self.assertLessEqual({"scrape": "true", "port": "10000000"}.items(), marks["annotations"].items())
                self.assertEqual((pod["imagePullSecrets"], pod["nodeSelector"], pod["tolerations"]),
                                 ([{"name": "login"}], {"pool": "1"}, [{"operator": "Exists"}]))
        nodes, routers = objects["StatefulSet/kv-node"], objects["Deployment/kv-router"]
        self.assertEqual(nodes["spec"]["template"]["metadata"]["labels"]["tier"], "data")
        self.assertEqual(container_of(nodes)["resources"],
                         {"requests": {"cpu": "1", "memory": "2G"}, "limits": {"memory": "2G"}})
        [terms] = pod_of(nodes)["affinity"]["podAntiAffinity"].values()
        self.assertEqual([term["topologyKey"] for term in terms], ["rack", "kubernetes.io/hostname"])
        self.assertEqual([pod_of(one)["priorityClassName"] for one in (nodes, routers)], ["high", "low"])
        self.assertEqual(objects["Service/kv"]["metadata"]["annotations"], {"internal": "true"})
        self.assertEqual(objects["Service/kv"]["spec"]["loadBalancerSourceRanges"], ["10.0.0.0/8"])


class Chart(unittest.TestCase):
    def test_it_has_the_version_of_the_programs(self):
        version = re.search(r"\d+\.\d+\.\d+", subprocess.check_output([ADMIN, "--version"], text=True))[0]
        chart = yaml.safe_load(Path(CHART, "Chart.yaml").read_text())
        self.assertEqual((chart["version"], chart["appVersion"]), (version, version))

    def test_the_number_of_nodes_reaches_only_the_controller(self):
        """So no way of applying the chart, with or without hooks, can stop a node that has data."""
        three, five = render(), render("nodes.count=5")
        self.assertEqual([name for name in three if three[name] != five[name]], ["Deployment/torc-controller"])
        self.assertIn("--count=5", container_of(five["Deployment/torc-controller"])["args"])
        self.assertNotIn("replicas", five["StatefulSet/torc-node"]["spec"])

    def test_helm_owns_no_secret_and_deletes_no_volume(self):
        objects = render(EVERYTHING, *OPERATOR)
        self.assertFalse([name for name in objects if name.startswith("Secret/")])
        self.assertEqual({name: item["metadata"]["annotations"] for name, item in objects.items()
                          if "annotations" in item["metadata"]},
                         {"PersistentVolumeClaim/torc-history": {"helm.sh/resource-policy": "keep"}})
        self.assertNotIn("persistentVolumeClaimRetentionPolicy", objects["StatefulSet/torc-node"]["spec"])

    def test_the_controller_knows_the_nodes_by_the_names_that_they_advertise(self):
        objects = render(release="cache")
        node = container_of(objects["StatefulSet/cache-torc-node"])
        self.assertIn("advertise=tcp://$(POD).cache-torc-nodes.$(NAMESPACE).svc:7401", node["args"])
        self.assertIn("--hosts=cache-torc-node-#.cache-torc-nodes.shop.svc",
                      container_of(objects["Deployment/cache-torc-controller"])["args"])

    def test_two_releases_share_no_name_and_no_label(self):
        text = helm(EVERYTHING, *OPERATOR, release="cache").stdout
        self.assertFalse(by_name(text).keys() & render(EVERYTHING, *OPERATOR).keys())
        self.assertEqual(set(re.findall(r"app.kubernetes.io/name\"?: ?\"?([\w-]+)", text)), {"cache-torc"})
        self.assertFalse(re.findall(r"[nN]ame: torc-\w+}", text))

    def test_values_reach_the_pods(self):
        objects = render("nodes.memory=1.5Gi,nodes.cpu=2,nodes.storage=1Ti,nodes.storageClass=fast,routers.count=7,"
                         "routers.memory=512Mi,routers.cpu=250m,nodes.nodeSelector.disk=ssd,nodes.onePerMachine=false,"
                         "tls.secret=own,service.type=LoadBalancer,imagePullSecrets[0].name=login")
        nodes, routers = objects["StatefulSet/torc-node"], objects["Deployment/torc-router"]
        self.assertEqual(container_of(nodes)["resources"],
                         {"requests": {"cpu": "2", "memory": "1.5Gi"}, "limits": {"memory": "1.5Gi"}})
        self.assertEqual(container_of(routers)["resources"]["requests"], {"cpu": "250m", "memory": "512Mi"})
        claim = nodes["spec"]["volumeClaimTemplates"][0]["spec"]
        self.assertEqual((claim["storageClassName"], claim["resources"]["requests"]["storage"]), ("fast", "1Ti"))
        self.assertEqual((routers["spec"]["replicas"], pod_of(nodes)["nodeSelector"]), (7, {"disk": "ssd"}))
        self.assertNotIn("affinity", pod_of(nodes))
        self.assertIn({"secret": {"name": "own"}}, pod_of(routers)["volumes"][1]["projected"]["sources"])
        self.assertEqual(objects["Service/torc"]["spec"]["type"], "LoadBalancer")
        for item in objects.values():
            if "template" in item.get("spec", {}):
                self.assertEqual(pod_of(item)["imagePullSecrets"], [{"name": "login"}])

    def test_a_history_in_s3_claims_no_volume(self):
        objects = render("history.enabled=true,history.archive=s3://b/p,history.secret=aws,history.keep=forever")
        self.assertNotIn("PersistentVolumeClaim/torc-history", objects)
        recorder = container_of(objects["Deployment/torc-recorder"])
        self.assertEqual(recorder["args"], ["s3://b/p", "--every", "1s", "--keep", "forever"])
        self.assertEqual(recorder["envFrom"], [{"secretRef": {"name": "aws"}}])

    def test_prometheus_gets_all_alerts_and_a_job_that_they_know(self):
        objects = render(f"{EVERYTHING},prometheus.labels.release=stack", *OPERATOR)
        rules, monitor = objects["PrometheusRule/torc"], objects["PodMonitor/torc"]
        self.assertEqual(rules["spec"], yaml.safe_load(Path("packaging/alerts.yml").read_text()))
        self.assertEqual(monitor["metadata"]["labels"]["release"], "stack")
        self.assertIn({"action": "replace", "targetLabel": "job", "replacement": "torc-shop-torc"},
                      monitor["spec"]["podMetricsEndpoints"][0]["relabelings"])

    def test_wrong_values_are_refused_with_their_names(self):
        for values, text in {
            "image=": "image is missing",
            "image=a b": "image is \"a b\"",
            "nodes.count=2": "want 3",
            "nodes.count=many": "want integer",
            "nodes.replicas=4": "replicas",
            "routers.count=0": "routers/count",
            "nodes.memory=4GB": "nodes.memory is 4GB; it must be at least 512Mi",
            "nodes.memory=4096": "nodes.memory is 4096",
            "routers.memory=511Mi": "routers.memory is 511Mi",
            "nodes.cpu=two": "nodes.cpu is two",
            "nodes.storage=50": "nodes.storage is 50",
            "tls.names={db:7379}": "without a port",
            "tls.names={db},tls.secret=own": "only one of the two",
            "history.keep=week": "history.keep is \"week\"",
            "history.enabled=true,history.archive=/mnt": "s3://BUCKET/PREFIX",
            "history.archive=s3://b/p": "history.enabled=true",
            "prometheus.rules=true": "Prometheus Operator",
        }.items():
            with self.subTest(values):
                done = helm(values)
                self.assertNotEqual(done.returncode, 0)
                self.assertIn(text, done.stderr)
        self.assertIn("must begin with a letter", helm("", release="1st").stderr)


if HELM is None:
    print("SKIPPED: helm is missing; ./dev deps gets it")
else:
    unittest.main()
