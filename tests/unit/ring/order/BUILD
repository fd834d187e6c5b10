load("@rules_cc//cc:defs.bzl", "cc_library")
load("//tests:defs.bzl", "torc_purity_test", "torc_unit_test")

package(default_visibility = ["//visibility:private"])

cc_library(
    name = "rig",
    testonly = True,
    srcs = ["rig.c"],
    hdrs = ["rig.h"],
    visibility = ["//tests/fuzz/ring/order:__pkg__"],
    deps = [
        "//lib/base",
        "//ring/cluster",
        "//ring/cluster:map",
        "//ring/order",
        "//ring/plan/nodes",
        "//tests/lib:simple_map",
    ],
)

torc_unit_test(
    name = "order_test",
    srcs = glob(["*_test.c"]),
    deps = [
        ":rig",
        "//ring/cluster",
        "//ring/order",
        "//tests/lib:counting",
        "//tests/lib:long",
        "//tests/lib:simple_map",
    ],
)

torc_purity_test(
    name = "order_purity_test",
    core = "//ring/order",
)
