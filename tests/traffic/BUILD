load("@rules_cc//cc:defs.bzl", "cc_binary", "cc_library")
load("//tests:defs.bzl", "torc_unit_test")

cc_library(
    name = "measure",
    testonly = True,
    srcs = [
        "cluster.c",
        "traffic.c",
    ],
    hdrs = [
        "cluster.h",
        "traffic.h",
    ],
    deps = [
        "//admin/init",
        "//base",
        "//cluster:map",
        "//router",
        "//shard/driver:config",
        "//shard/node",
        "//tests/sim/store:sim_kv",
    ],
)

# ./dev bench --capacity runs it.
cc_binary(
    name = "traffic",
    testonly = True,
    srcs = ["main.c"],
    deps = [
        ":measure",
        "//cluster:map",
    ],
)

torc_unit_test(
    name = "traffic_test",
    deps = [":measure"],
)
