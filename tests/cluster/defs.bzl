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
        env = {"TORC_TEST_USUAL_MEMORY": "1"} if alone else {},  # A bound on a time is meant for the defaults.
        size = size,
        tags = ["process"] + (["exclusive"] if alone else []) + tags,
        deps = deps + [
            "//tests/cluster/lib:client",
            "//tests/cluster/lib:cluster",
        ],
    )

def torc_python_test(name, script, args = [], data = [], size = "medium", tags = [], env = {}, alone = False, with_cluster = False):
    """A script that may import the package tests.cluster.lib and the Python files of its own folder.

    With `with_cluster`, lib/run_script.c starts a development cluster before it runs the script.
    """
    data = data + [file for file in native.glob(["*.py"]) if file not in data] + ["//tests/cluster/lib:python"]
    if with_cluster:
        if env:
            fail("a test with `with_cluster` takes no `env`")
        torc_cluster_test(
            name = name,
            srcs = ["//tests/cluster/lib:run_script.c"],
            args = ["$(location %s)" % script] + args,
            data = data,
            size = size,
            tags = tags,
            alone = alone,
        )
    else:
        native.sh_test(
            name = name,
            srcs = [script],
            args = args,
            data = CLUSTER_BINARIES + data,
            # A test starts in the root of its runfiles. Python makes the path absolute before the script runs.
            env = dict(env, PYTHONPATH = ".", PYTHONDONTWRITEBYTECODE = "1"),
            size = size,
            tags = ["process"] + (["exclusive"] if alone else []) + tags,
        )
