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

cc_library(
    name = "fixture",
    testonly = True,
    srcs = ["fixture.c"],
    hdrs = ["fixture.h"],
    deps = [
        ":model",
        "//admin/history/check",
        "//admin/history/extract",
        "//base:criterion",
        "//tests/lib:scratch",
    ],
)

torc_unit_test(
    name = "format_test",
    srcs = [
        "format/difference_test.c",
        "format/names_test.c",
        "format/point_test.c",
        "format/state_test.c",
        "format/stream_test.c",
        "format/unix_time_test.c",
        "time/times_test.c",
    ],
    deps = [
        ":model",
        "//admin/history/time",
        "//tests/lib:counting",
    ],
)

torc_unit_test(
    name = "archive_test",
    srcs = [
        "check/check_test.c",
        "check/compare_test.c",
        "check/ranges_test.c",
        "commands/copy_test.c",
        "commands/events_test.c",
        "commands/incidents_test.c",
        "commands/periods_test.c",
        "commands/scratch_test.c",
        "commands/source_test.c",
        "extract/backup_test.c",
        "extract/merge_test.c",
        "prune/prune_test.c",
        "read/fetcher_test.c",
        "read/reader_test.c",
    ],
    deps = [
        ":fixture",
        "//admin/history/commands",
        "//admin/history/prune",
    ],
)
