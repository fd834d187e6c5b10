load("@rules_cc//cc:defs.bzl", "cc_library")
load("//tests:defs.bzl", "torc_unit_test")

# Writes archives without a cluster.
cc_library(
    name = "model",
    testonly = True,
    srcs = ["model.c"],
    hdrs = ["model.h"],
    visibility = ["//tests:__subpackages__"],
    deps = [
        "//admin/history/format",
        "//admin/objects",
        "//base",
        "//ring",
    ],
)

torc_unit_test(
    name = "format_test",
    deps = [
        ":model",
        "//tests/lib:counting",
    ],
)

torc_unit_test(
    name = "archive_test",
    size = "medium",
    deps = [
        ":model",
        "//admin/history/check",
        "//admin/history/extract",
        "//admin/history/prune",
        "//admin/history/read",
        "//tests/lib:scratch",
    ],
)

torc_unit_test(
    name = "incidents_test",
    deps = ["//admin/history/commands"],
)

torc_unit_test(
    name = "times_test",
    deps = ["//admin/history/time"],
)
