load("@rules_cc//cc:defs.bzl", "cc_library")

DRIVER = [
    "commands.c",
    "service.c",
    "service.h",
    "upkeep.c",
    "upkeep.h",
    "workers.c",
    "workers.h",
]

# The recorder. It does no I/O, so the simulator runs it too.
cc_library(
    name = "core",
    srcs = glob(
        [
            "*.c",
            "*.h",
        ],
        exclude = DRIVER + [
            "commands.h",
            "context.h",
            "damage.h",
            "recorder.h",
            "times.h",
        ],
    ),
    hdrs = [
        "context.h",
        "damage.h",
        "recorder.h",
        "times.h",
    ],
    visibility = ["//tests:__subpackages__"],
    deps = [
        "//admin/cli:text",
        "//admin/client/cut:instant",
        "//admin/client/cut:reader",
        "//admin/data/history/check:finding",
        "//admin/data/objects",
        "//admin/data/points",
        "//lib/access",
        "//lib/base",
        "//lib/base:system",
        "//ring",
        "//ring/cluster",
        "//ring/cluster:map",
        "//shard/machine",
    ],
)

# The commands `history record` and `history stop`.
cc_library(
    name = "commands",
    srcs = DRIVER,
    hdrs = ["commands.h"],
    visibility = [
        "//admin/main:__pkg__",
        "//admin/services/standby:__subpackages__",
        "//tests:__subpackages__",
    ],
    deps = [
        ":core",
        "//admin/cli",
        "//admin/client",
        "//admin/configure/settings",
        "//admin/client/cut",
        "//admin/data/history/check",
        "//admin/data/history/prune",
        "//admin/data/history/read",
        "//admin/data/objects:open",
        "//admin/services/frame",
        "//lib/base",
        "//lib/base:jansson",
        "//lib/base:thread",
        "//ring/cluster",
    ],
)

# tests/sim/models checks that the functions named in docs/models/README.md are in these files.
filegroup(
    name = "sources",
    srcs = glob(["*.c"]),
    visibility = ["//tests/sim/models:__pkg__"],
)
