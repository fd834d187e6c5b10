load("//tests/cluster:defs.bzl", "CLUSTER_BINARIES")

# The commands of docs/run/kubernetes.md, and the pods of packaging/kubernetes. It needs root.
sh_test(
    name = "pods_test",
    size = "large",
    srcs = ["pods.py"],
    data = CLUSTER_BINARIES + [
        "kubectl.py",
        "kubelet.py",
        "//docs:packaged",
        "//packaging:files",
    ],
    tags = [
        "long",
        "process",
    ],
)
