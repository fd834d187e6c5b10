load("@rules_cc//cc:defs.bzl", "cc_library")
load("//tests:defs.bzl", "torc_purity_test", "torc_unit_test")

package(default_visibility = ["//visibility:private"])

cc_library(
    name = "weighed",
    testonly = True,
    srcs = ["weighed.c"],
    hdrs = ["weighed.h"],
    deps = [
        "//lib/base",
        "//ring/plan/nodes",
        "//tests/lib:counting",
        "//tests/unit/ring/cluster:random_map",
    ],
)

[
    torc_unit_test(
        name = name,
        deps = [
            ":weighed",
            "//ring/plan/nodes",
            "//tests/unit/ring/cluster:random_map",
        ],
    )
    for name in [
        "balance_test",
        "disks_test",
        "equalize_test",
        "facts_test",
        "leader_plan_test",
        "leaders_test",
        "repair_test",
        "replica_plan_test",
        "room_test",
        "shares_test",
        "shortfall_test",
    ]
]

torc_purity_test(
    name = "nodes_purity_test",
    core = "//ring/plan/nodes",
)
