load("@rules_cc//cc:defs.bzl", "cc_library")
load("//tests:defs.bzl", "torc_unit_test")

cc_library(
    name = "rig",
    testonly = True,
    srcs = ["rig.c"],
    hdrs = ["rig.h"],
    visibility = ["//tests/unit/admin/services/mishaps:__pkg__"],
    deps = [
        "//admin/data/history/read",
        "//admin/services/record:core",
        "//lib/base:criterion",
        "//ring",
        "//tests/lib:memory_objects",
        "//tests/lib:trio_map",
    ],
)

[
    torc_unit_test(
        name = name,
        size = "medium",
        deps = [":rig"],
    )
    for name in [
        "archive_faults_test",
        "damage_test",
        "delays_test",
        "forks_test",
        "gaps_test",
        "recorder_test",
        "switch_test",
        "times_test",
    ]
]
