load("@rules_cc//cc:defs.bzl", "cc_library")
load("//tests:defs.bzl", "torc_purity_test", "torc_unit_test")

package(default_visibility = ["//visibility:private"])

cc_library(
    name = "random_map",
    testonly = True,
    srcs = ["random_map.c"],
    hdrs = ["random_map.h"],
    visibility = [
        "//tests/sim:__pkg__",
        "//tests/unit/ring/plan/nodes:__pkg__",
    ],
    deps = [
        "//lib/base",
        "//ring/cluster",
        "//ring/plan/nodes",
        "//tests/lib:simple_map",
    ],
)

[
    torc_unit_test(
        name = name,
        deps = [
            ":random_map",
            "//ring/cluster",
            "//ring/plan/nodes",
            "//tests/lib:counting",
            "//tests/lib:simple_map",
        ],
    )
    for name in [
        "addresses_test",
        "balancing_change_test",
        "balancing_codec_test",
        "balancing_test",
        "change_test",
        "codec_test",
        "config_codec_test",
        "config_test",
        "decision_test",
        "map_test",
        "nodes_test",
        "order_change_test",
        "order_codec_test",
        "order_test",
        "recovery_test",
        "settings_test",
        "spread_test",
    ]
]

[
    torc_purity_test(
        name = core + "_purity_test",
        core = "//ring/cluster:" + core,
    )
    for core in [
        "cluster",
        "map",
        "usage",
    ]
]

torc_unit_test(
    name = "usage_test",
    deps = ["//ring/cluster:usage"],
)
