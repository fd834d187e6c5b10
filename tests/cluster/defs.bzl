"""Tests with real processes."""

load("//tests:defs.bzl", "torc_program_test")

CLUSTER_BINARIES = [
    "//admin:torc-admin",
    "//router/driver:torc-router",
    "//shard/driver:torc-shard",
]

def torc_cluster_test(name, srcs = None, deps = [], data = [], size = "medium", tags = [], args = [], alone = False, visibility = None):
    """A program that starts clusters through //tests/cluster/lib.

    It runs beside other tests. Set `alone` only if it fails when something takes too long: see tests/README.md.
    """
    torc_program_test(
        name = name,
        srcs = srcs,
        args = args,
        visibility = visibility,
        data = CLUSTER_BINARIES + data,
        size = size,
        tags = ["process"] + (["exclusive"] if alone else []) + tags,
        deps = deps + [
            "//tests/cluster/lib:client",
            "//tests/cluster/lib:cluster",
        ],
    )
