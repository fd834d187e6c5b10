load("@rules_cc//cc:defs.bzl", "cc_library")
load("//:torc.bzl", "TORC_CORE_COPTS")

# For the test that plants bugs in it.
exports_files(
    [
        "ops.c",
        "pages.c",
    ],
    visibility = ["//tests:__subpackages__"],
)

# The state machine of a group: applies the entries of its log to its keys. Pure.
cc_library(
    name = "machine",
    srcs = glob(["*.c"]) + [
        "machine_int.h",
        "pages.h",
        "split_rows.h",
        "stages_int.h",
        "txn_int.h",
    ],
    hdrs = [
        "arrivals.h",
        "changes.h",
        "chunks.h",
        "database_table.h",
        "drafts.h",
        "first_count.h",
        "flushed.h",
        "keys.h",
        "lookahead.h",
        "machine.h",
        "merge.h",
        "pieces.h",
        "prepared.h",
        "records.h",
        "recover.h",
        "removal.h",
        "settings.h",
        "stages.h",
        "sums.h",
        "vnodes.h",
        "walk.h",
    ],
    copts = TORC_CORE_COPTS,
    visibility = [
        "//admin/backup:__pkg__",
        "//benchmarks:__subpackages__",
        "//shard:__subpackages__",
        "//tests:__subpackages__",
    ],
    deps = [
        "//base",
        "//collection",
        "//move",
        "//ring",
        "//shard/settings",
        "//store/state:kv",
        "//txn",
        "//value",
        "//wire:op",
    ],
)
