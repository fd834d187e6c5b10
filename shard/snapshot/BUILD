load("@rules_cc//cc:defs.bzl", "cc_library")
load("//:torc.bzl", "TORC_CORE_COPTS")

# Copies the state of a group from one replica to another. Pure.
cc_library(
    name = "snapshot",
    srcs = glob(["*.c"]),
    hdrs = glob(["*.h"]),
    copts = TORC_CORE_COPTS,
    visibility = [
        "//shard/node:__subpackages__",
        "//tests:__subpackages__",
    ],
    deps = [
        "//lib/base",
        "//paxos",
        "//shard/machine",
        "//shard/store/state:kv",
    ],
)

# tests/sim/models checks that the functions named in docs/models/README.md are in these files.
filegroup(
    name = "sources",
    srcs = glob(["*.c"]),
    visibility = ["//tests/sim/models:__pkg__"],
)
