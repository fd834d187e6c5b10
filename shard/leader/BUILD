load("@rules_cc//cc:defs.bzl", "cc_library")
load("//:torc.bzl", "TORC_CORE_COPTS")

# For the tests that plant bugs in it.
exports_files(
    [
        "pace.c",
        "remover.c",
        "service.c",
        "service_clock.c",
        "service_reads.c",
    ],
    visibility = ["//tests:__subpackages__"],
)

# The leader of a data group: clients' requests, reads, expiry, transactions, moves. Pure.
cc_library(
    name = "leader",
    srcs = glob(["*.c"]) + [
        "clock_int.h",
        "service_int.h",
        "transactions_int.h",
    ],
    hdrs = [
        "clock.h",
        "expiries.h",
        "feed.h",
        "gap.h",
        "gate.h",
        "indexer.h",
        "leader.h",
        "limit.h",
        "listeners.h",
        "moves.h",
        "next_entry.h",
        "owners.h",
        "pace.h",
        "parts.h",
        "pending.h",
        "remover.h",
        "reservations.h",
        "service.h",
        "stuck_locks.h",
        "throttle.h",
        "transactions.h",
        "upkeep.h",
        "waiting.h",
        "witness.h",
    ],
    copts = TORC_CORE_COPTS,
    visibility = [
        "//shard/node:__subpackages__",
        "//tests:__subpackages__",
    ],
    deps = [
        "//lib/base",
        "//lib/wire:op",
        "//lib/wire:publisher",
        "//ring",
        "//ring/balancer",
        "//ring/cluster",
        "//shard/group",
        "//shard/machine",
        "//shard/move",
        "//shard/txn",
    ],
)
