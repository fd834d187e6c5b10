load("@rules_cc//cc:defs.bzl", "cc_library")
load("//:torc.bzl", "TORC_CORE_COPTS")

package(default_visibility = ["//visibility:private"])

# The ordered map that holds the state: its interface, its batches, the fetcher that serves its
# holds, and the filter of new keys. Pure.
cc_library(
    name = "kv",
    srcs = [
        "batch.c",
        "bloom.c",
        "fetcher.c",
        "filter.c",
        "kv.c",
        "kv_int.h",
    ],
    hdrs = [
        "bloom.h",
        "fetcher.h",
        "filter.h",
        "kv.h",
    ],
    copts = TORC_CORE_COPTS,
    visibility = ["//shard/store:users"],
    deps = ["//lib/base"],
)

# For implementations of the map only.
cc_library(
    name = "kv_int",
    hdrs = ["kv_int.h"],
    visibility = [
        "//shard/store/driver:__pkg__",
        "//tests/cost:__pkg__",
        "//tests/cost/instructions:__pkg__",
        "//tests/sim:__pkg__",
        "//tests/sim/store:__pkg__",
        "//tests/unit/shard/store/state:__pkg__",
    ],
    deps = [":kv"],
)

# In front of an implementation: collects small batches into a large, sorted one. Pure.
cc_library(
    name = "gather",
    srcs = [
        "gather.c",
        "kv_int.h",
    ],
    hdrs = ["gather.h"],
    copts = TORC_CORE_COPTS,
    visibility = ["//shard/store:users"],
    deps = [
        ":kv",
        "//lib/base",
    ],
)

# In front of an implementation: caches rows. Pure.
cc_library(
    name = "cache",
    srcs = [
        "cache.c",
        "kv_int.h",
        "piece_cache.c",
    ],
    hdrs = [
        "cache.h",
        "piece_cache.h",
    ],
    copts = TORC_CORE_COPTS,
    visibility = ["//shard/store:users"],
    deps = [
        ":kv",
        "//lib/base",
    ],
)

# The rate of writes that a store can take. Pure.
cc_library(
    name = "intake",
    srcs = ["intake.c"],
    hdrs = ["intake.h"],
    copts = TORC_CORE_COPTS,
    visibility = ["//shard/store:users"],
    deps = ["//lib/base"],
)

# tests/sim/models checks that the functions named in docs/models/README.md are in these files.
filegroup(
    name = "sources",
    srcs = glob(["*.c"]),
    visibility = ["//tests/sim/models:__pkg__"],
)
