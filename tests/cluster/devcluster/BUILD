load("//tests/cluster:defs.bzl", "torc_cluster_test", "torc_python_test")

torc_cluster_test(
    name = "dev_test",
    deps = [
        "//lib/base:jansson",
        "//tests/lib:scratch",
    ],
)

torc_python_test(
    name = "growing_test",
    size = "large",
    script = "growing.py",
    tags = ["long"],
)
