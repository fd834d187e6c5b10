#!/usr/bin/python3 -B
"""Helm and kubectl against a real API server without kubelets: what Kubernetes keeps when objects are applied again."""

import json
import os
import re
import shutil
import subprocess
from pathlib import Path

from tests.cluster.lib.manual import commands_under
from tests.cluster.lib.processes import ADMIN, Cluster, run
from tests.cluster.lib.waiting import wait_until

PAGE, CHART = Path("docs/run/kubernetes.md").absolute(), Path("packaging/helm/torc").resolve()
UNPACKED = Path(__file__).resolve().parents[4] / "tools/build"
PATH = ":".join([*(f"{UNPACKED}/unpacked-{name}/bin" for name in ("helm", "kubernetes", "etcd")), os.environ["PATH"]])
HELM_3 = UNPACKED / "unpacked-helm3/bin/helm"
ON, OFF, IN_S3 = "history.enabled=true", "history.enabled=false", "history.enabled=true,history.archive=s3://b/p"
# The chart of 0.23 had the claim like this.
OWNED_CLAIM = """{{- if .Values.history.enabled }}
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: torc-history, annotations: {helm.sh/resource-policy: keep}}
spec:
  accessModes: [ReadWriteOnce]
  {{- with .Values.history.storageClass }}
  storageClassName: {{ . }}
  {{- end }}
  resources: {requests: {storage: {{ .Values.history.storage }}}}
{{- end }}
"""


class Kubernetes(Cluster):
    def sh(self, script):
        return subprocess.check_output(["bash", "-eo", "pipefail", "-c", script], cwd=self.dir, env=self.variables,
                                       text=True)

    def spawn(self, name, program, words):
        with open(self.dir / f"{name}.log", "a") as log:
            self.running[name] = subprocess.Popen([program, *words], cwd=self.dir, env=self.variables, stdout=log,
                                                  stderr=log)

    def boot(self):
        etcd, peer, host = (f"{self.net}.{place}" for place in (1, 2, 3))
        self.variables = {"PATH": PATH, "HOME": str(self.dir), "KUBERNETES_SERVICE_HOST": host,
                          "KUBERNETES_SERVICE_PORT": str(self.port)}
        self.sh("openssl genrsa -out key 2048; echo made-up,admin,1,system:masters >tokens")
        self.spawn("etcd", "etcd", f"""--listen-client-urls=http://{etcd}:{self.port} --unsafe-no-fsync
            --listen-peer-urls=http://{peer}:{self.port} --advertise-client-urls=http://{etcd}:{self.port}""".split())
        self.spawn("api", "kube-apiserver", f"""--etcd-servers=http://{etcd}:{self.port} --bind-address={host}
            --cert-dir=certs --advertise-address={host} --secure-port={self.port} --endpoint-reconciler-type=none
            --token-auth-file=tokens --service-account-key-file=key --service-account-issuer=test
            --service-account-signing-key-file=key --service-cluster-ip-range=10.99.0.0/24
            --authorization-mode=RBAC""".split())
        self.sh(f"kubectl config set-cluster test --server=https://{host}:{self.port} --insecure-skip-tls-verify;"
                "kubectl config set-credentials test --token=made-up;"
                "kubectl config set-context test --cluster=test --user=test; kubectl config use-context test")
        wait_until(lambda: self.sh("kubectl get --raw /readyz 2>&1 || true") == "ok", "the API server is ready", 240)
        self.sh(f"cp -rL {Path('packaging/kubernetes').absolute()} manifests; cp -rL {CHART} chart")

    def enter(self, namespace):
        self.namespace = namespace
        self.sh(f"kubectl create namespace {namespace}; kubectl config set-context --current --namespace={namespace}")

    def claim(self):
        item = json.loads(self.sh("kubectl get pvc/torc-history --ignore-not-found -o json") or "null")
        return item and (item["metadata"]["uid"], item["metadata"].get("deletionTimestamp"), item["spec"])

    def bound_claim(self):
        """Does the work of the controller's pod, with its arguments and rights, and then that of a storage driver."""
        if self.claim() is None:
            words = self.sh("kubectl get deployment/torc-controller -o jsonpath={..containers[0].args[*]}").split()
            words = [word for word in words if not word.startswith(("--hosts", "--work-dir"))]
            self.sh(f"rm -rf pod; mkdir pod; cp certs/apiserver.crt pod/ca.crt; echo {self.namespace} >pod/namespace;"
                    "kubectl create token torc-controller >pod/token")
            self.spawn("controller", os.path.abspath(ADMIN), [
                "kubernetes", *words, f"--hosts={self.net}.1#", f"--port={self.port}", "--work-dir=pod",
                "--account=pod"])
            wait_until(self.claim, "the controller makes the claim", 120)
            self.stop("controller")
        self.sh("""kubectl patch pvc/torc-history --subresource=status -p '{"status": {"phase": "Bound"}}'""")
        return self.claim()


def the_manifests_keep_their_replicas(kube):
    """The chart has no `replicas`. Applying it must not take that field away from the manifests' StatefulSet."""
    kube.boot()
    [first] = re.findall(r"kubectl apply .*", commands_under(PAGE, "A first cluster from the manifests"))
    move = commands_under(PAGE, "From the manifests to the chart")
    scripts = {"new": first, "old": f"kubectl apply -f manifests\n{move}", "both": f"{first}\n{move}"}
    for namespace, script in scripts.items():
        kube.enter(namespace)
        kube.sh(script)
        for how in "", "--server-side --force-conflicts":
            kube.sh(f"helm template torc chart -n {namespace} --set image=torc | kubectl apply {how} -f -")
            assert kube.sh("kubectl get statefulset/torc-node -o jsonpath={.spec.replicas}") == "3", (namespace, how)


def claim_after_rollbacks(kube, helm, revisions):
    """Makes three revisions, each of a chart and values, and then rolls back from each one to each other one."""
    def change(command):
        print(kube.namespace, command, flush=True)
        kube.sh(f"{helm} {command}")
        assert claim is None or kube.claim() == claim, command

    claim = None
    for chart, values in revisions:
        change(f"upgrade --install torc {chart} --set image=torc,{values}")
        if claim is None and values.startswith(ON):
            claim = kube.bound_claim()
    for revision in 1, 2, 3, 2, 1, 3:
        change(f"rollback torc {revision}")
    change("uninstall torc")
    change(f"install torc chart --set image=torc,{OFF}")
    change(f"upgrade torc chart --set image=torc,{ON}")
    change("rollback torc 1")
    change("rollback torc 2")
    return claim[2]["resources"]["requests"]["storage"], claim[2]["storageClassName"]


def rollbacks_keep_the_history(kube, helm):
    kube.boot()
    kube.sh("""kubectl create -f - <<<'{"apiVersion": "storage.k8s.io/v1", "kind": "StorageClass",
        "provisioner": "a.b/c",
        "metadata": {"name": "usual", "annotations": {"storageclass.kubernetes.io/is-default-class": "true"}}}'""")
    kube.sh("cp -r chart released")
    (kube.dir / "released/templates/recorder.yaml").write_text(OWNED_CLAIM)
    chosen = f"{ON},history.storage=200Gi,history.storageClass=fast"
    for name, revisions, expected in (
        ("new", [("chart", OFF), ("chart", chosen), ("chart", IN_S3)], (str(200 << 30), "fast")),
        ("chosen", [("released", chosen), ("chart", OFF), ("chart", ON)], ("200Gi", "fast")),
        ("usual", [("released", ON), ("chart", ON), ("chart", OFF)], ("100Gi", "usual")),
    ):
        kube.enter(name)
        assert claim_after_rollbacks(kube, helm, revisions) == expected, name


def helm_3_keeps_the_history(kube):
    """Helm 3 fails a rollback to an object that exists and that the present revision lacks."""
    rollbacks_keep_the_history(kube, HELM_3)


def helm_4_keeps_the_history(kube):
    rollbacks_keep_the_history(kube, "helm")


if all(shutil.which(name, path=PATH) for name in ("helm", HELM_3, "kubectl", "kube-apiserver", "etcd")):
    run(the_manifests_keep_their_replicas, helm_3_keeps_the_history, helm_4_keeps_the_history, kind=Kubernetes)
else:
    print("SKIPPED: helm, Kubernetes or etcd is missing; ./dev test --long gets them")
