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
        "//admin/data/objects",
        "//admin/data/points",
        "//lib/base",
        "//ring",
    ],
)

cc_library(
    name = "fixture",
    testonly = True,
    srcs = ["fixture.c"],
    hdrs = ["fixture.h"],
    deps = [
        ":model",
        "//admin/data/history/check",
        "//admin/data/history/extract",
        "//lib/base:criterion",
        "//tests/lib:memory_objects",
        "//tests/lib:scratch",
    ],
)

torc_unit_test(
    name = "time/times_test",
    deps = ["//admin/data/history/time"],
)

torc_unit_test(
    name = "read/latency_test",
    tags = [
        "exclusive",
        "long",
    ],
    deps = [":fixture"],
)

torc_unit_test(
    name = "archive_test",
    srcs = [
        "check/bookmark_test.c",
        "check/check_test.c",
        "check/compare_test.c",
        "check/ranges_test.c",
        "check/scrub_test.c",
        "commands/check_test.c",
        "commands/copy_test.c",
        "commands/events_test.c",
        "commands/incidents_test.c",
        "commands/periods_test.c",
        "commands/scratch_test.c",
        "commands/source_test.c",
        "extract/backup_test.c",
        "extract/merge_test.c",
        "extract/salvage_test.c",
        "prune/prune_test.c",
        "prune/retention_test.c",
        "read/fetcher_test.c",
        "read/reader_test.c",
    ],
    deps = [
        ":fixture",
        "//admin/data/history/commands",
        "//admin/data/history/prune",
    ],
)
