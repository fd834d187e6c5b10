load("@rules_cc//cc:defs.bzl", "cc_library")
load("//tests:defs.bzl", "torc_unit_test")

# The answers of two survivors of five nodes.
cc_library(
    name = "disaster",
    testonly = True,
    hdrs = ["disaster.h"],
    visibility = ["//tests/unit/admin:__subpackages__"],
    deps = [
        "//admin/client/recovery:run",
        "//tests/lib:simple_map",
    ],
)

[
    torc_unit_test(
        name = name,
        deps = [":disaster"],
    )
    for name in [
        "plan_test",
        "round_test",
        "run_test",
        "survey_test",
        "verdict_test",
    ]
]

torc_unit_test(
    name = "drive_test",
    deps = [
        "//admin/change/recover",
        "//tests/unit/admin:mock",
    ],
)
