load("@rules_cc//cc:defs.bzl", "cc_binary")
load("//tests/cluster:defs.bzl", "torc_cluster_test")

# Tests of the reports that an operator gets while something is wrong.
torc_cluster_test(
    name = "status_test",
    deps = ["//lib/base:jansson"],
)

torc_cluster_test(
    name = "state_damage_test",
    tags = ["long"],  # tests/cluster/shard/rot damages the same files while the node runs.
    deps = ["//lib/base:jansson"],
)

# A library for LD_PRELOAD that makes the clocks of a stopped process stand still.
cc_binary(
    name = "libstop_clocks.so",
    testonly = True,
    srcs = ["stop_clocks.c"],
    linkshared = True,
)

torc_cluster_test(
    name = "clock_stop_test",
    alone = True,  # Measures how long a lease lasts.
    args = ["$(location :libstop_clocks.so)"],
    data = [":libstop_clocks.so"],
    deps = [
        "//admin/client",
        "//lib/net:call",
        "//lib/wire:op",
    ],
)

torc_cluster_test(
    name = "balance_test",
    tags = ["long"],
    deps = ["//tests/cluster/lib:workload"],
)
