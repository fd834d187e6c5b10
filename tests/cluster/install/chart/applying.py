#!/usr/bin/python3 -B
"""Helm and kubectl against a real API server without kubelets: what Kubernetes keeps when objects are applied again."""

import json
import os
import re
import shutil
import subprocess
from pathlib import Path

from tests.cluster.lib.manual import commands_under
from tests.cluster.lib.processes import run
from tests.cluster.lib.waiting import wait_until

PAGE, CHART = Path("docs/run/kubernetes.md").absolute(), Path("packaging/helm/torc").resolve()
UNPACKED = Path(__file__).resolve().parents[4] / "tools/build"
PATH = ":".join([*(f"{UNPACKED}/unpacked-{name}/bin" for name in ("helm", "kubernetes", "etcd")), os.environ["PATH"]])


def objects_are_applied_again(cluster):
    def sh(script):
        return subprocess.check_output(["bash", "-eo", "pipefail", "-c", script], cwd=cluster.dir, env=env, text=True)

    def start(name, options):
        with open(cluster.dir / f"{name}.log", "w") as log:
            cluster.running[name] = subprocess.Popen([name, *options.split()], cwd=cluster.dir, env=env, stderr=log)

    env = {"PATH": PATH, "HOME": str(cluster.dir)}
    etcd, peer, host = (f"{cluster.net}.{place}" for place in (1, 2, 3))
    sh("openssl genrsa -out key 2048; echo made-up,admin,1,system:masters >tokens")
    start("etcd", f"--listen-client-urls=http://{etcd}:{cluster.port} --listen-peer-urls=http://{peer}:{cluster.port} "
                  f"--advertise-client-urls=http://{etcd}:{cluster.port}")
    start("kube-apiserver", f"--etcd-servers=http://{etcd}:{cluster.port} --bind-address={host} --cert-dir=certs "
                            f"--advertise-address={host} --secure-port={cluster.port} --endpoint-reconciler-type=none "
                            "--token-auth-file=tokens --service-account-key-file=key --service-account-issuer=test "
                            "--service-account-signing-key-file=key --service-cluster-ip-range=10.99.0.0/24")
    sh(f"kubectl config set-cluster test --server=https://{host}:{cluster.port} --insecure-skip-tls-verify;"
       "kubectl config set-credentials test --token=made-up;"
       "kubectl config set-context test --cluster=test --user=test; kubectl config use-context test")
    wait_until(lambda: sh("kubectl get --raw /readyz 2>&1 || true") == "ok", "the API server is ready", 240)

    # The chart has no `replicas`. Applying it must not take that field away from the manifests' StatefulSet.
    sh(f"cp -rL {Path('packaging/kubernetes').absolute()} manifests; cp -rL {CHART} chart")
    [first] = re.findall(r"kubectl apply .*", commands_under(PAGE, "A first cluster from the manifests"))
    move = commands_under(PAGE, "From the manifests to the chart")
    scripts = {"new": first, "old": f"kubectl apply -f manifests\n{move}", "both": f"{first}\n{move}"}
    for namespace, script in scripts.items():
        sh(f"kubectl create namespace {namespace}; kubectl config set-context --current --namespace={namespace}")
        sh(script)
        for how in "", "--server-side --force-conflicts":
            sh(f"helm template torc chart -n {namespace} --set image=torc | kubectl apply {how} -f -")
            assert sh("kubectl get statefulset/torc-node -o jsonpath={.spec.replicas}") == "3", (namespace, how)

    # Helm 3 fails a rollback to an object that exists and that the present release lacks.
    def claim():
        return json.loads(sh("kubectl get pvc/torc-history -o json"))["spec"]

    sh("kubectl config set-context --current --namespace=default; helm install torc chart --set image=torc "
       "--set history.enabled=true,history.storage=200Gi,history.storageClass=fast")
    sh("""kubectl patch pvc/torc-history --subresource=status -p '{"status": {"phase": "Bound"}}'""")
    before = claim()
    sh("helm upgrade torc chart --set image=torc")
    manifest = sh("helm get manifest torc")
    assert "kind: PersistentVolumeClaim" in manifest and "name: torc-recorder" not in manifest and claim() == before
    sh("helm rollback torc 1; kubectl get deployment/torc-recorder")
    assert claim() == before


if all(shutil.which(name, path=PATH) for name in ("helm", "kubectl", "kube-apiserver", "etcd")):
    run(objects_are_applied_again)
else:
    print("SKIPPED: helm, Kubernetes or etcd is missing; ./dev test --long gets them")
