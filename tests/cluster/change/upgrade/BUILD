load("//tests/cluster:defs.bzl", "torc_python_test")

torc_python_test(
    name = "old_cluster_test",
    script = "old_cluster.py",
    data = ["//tests/released:7624546.tar.xz"],
    tags = ["long"],
)
