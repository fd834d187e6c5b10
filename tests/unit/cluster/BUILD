load("@rules_cc//cc:defs.bzl", "cc_library")
load("//tests:defs.bzl", "torc_purity_test", "torc_unit_test")

package(default_visibility = ["//visibility:private"])

cc_library(
    name = "random_map",
    testonly = True,
    srcs = ["random_map.c"],
    hdrs = ["random_map.h"],
    visibility = ["//tests/sim:__pkg__"],
    deps = [
        "//base",
        "//cluster",
        "//tests/lib:simple_map",
    ],
)

[
    torc_unit_test(
        name = name,
        deps = [
            ":random_map",
            "//cluster",
            "//tests/lib:counting",
            "//tests/lib:simple_map",
        ],
    )
    for name in [
        "addresses_test",
        "balance_test",
        "balancing_change_test",
        "balancing_codec_test",
        "balancing_test",
        "change_test",
        "codec_test",
        "config_codec_test",
        "config_test",
        "decision_test",
        "leaders_test",
        "map_test",
        "nodes_test",
        "recovery_test",
        "repair_test",
        "settings_test",
        "spread_test",
    ]
]

cc_library(
    name = "weighed",
    testonly = True,
    srcs = ["weighed.c"],
    hdrs = ["weighed.h"],
    deps = [
        ":random_map",
        "//base",
        "//cluster",
        "//tests/lib:counting",
    ],
)

[
    torc_unit_test(
        name = name,
        deps = [
            ":random_map",
            ":weighed",
            "//cluster",
        ],
    )
    for name in [
        "disks_test",
        "equalize_test",
        "facts_test",
        "leader_plan_test",
        "replica_plan_test",
        "room_test",
        "shares_test",
        "shortfall_test",
    ]
]

[
    torc_purity_test(
        name = core + "_purity_test",
        core = "//cluster:" + core,
    )
    for core in [
        "cluster",
        "map",
        "usage",
    ]
]

torc_unit_test(
    name = "usage_test",
    deps = ["//cluster:usage"],
)
