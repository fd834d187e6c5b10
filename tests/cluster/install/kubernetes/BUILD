load("//tests/cluster:defs.bzl", "torc_python_test")

# The commands of docs/run/kubernetes.md, and the pods of packaging/kubernetes. It needs root.
torc_python_test(
    name = "pods_test",
    size = "large",
    script = "pods.py",
    data = [
        "//docs:packaged",
        "//packaging:files",
    ],
    tags = ["long"],
)
