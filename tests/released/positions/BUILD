load("@rules_cc//cc:defs.bzl", "cc_binary")
load("//tests:defs.bzl", "torc_unit_test")
load("//tests/cluster:defs.bzl", "CLUSTER_BINARIES")

torc_unit_test(
    name = "positions_test",
    data = glob([
        "*.json",
        "*.row",
    ]),
    deps = [
        "//admin/services/follow",
        "//lib/base:jansson",
    ],
)

cc_binary(
    name = "print_row",
    testonly = True,
    srcs = ["print_row.c"],
    deps = ["//admin/services/follow"],
)

sh_binary(
    name = "make",
    testonly = True,
    srcs = ["make.py"],
    data = CLUSTER_BINARIES + [
        ":print_row",
        "//tests/cluster/lib:python",
        "//tests/cluster/services/follow:redis_cluster.py",
    ],
    env = {
        "PYTHONDONTWRITEBYTECODE": "1",
        "PYTHONPATH": ".",
    },
)
