load("@rules_cc//cc:defs.bzl", "cc_library")

DRIVER = [
    "commands.c",
    "log.c",
    "log.h",
    "needs.c",
    "needs.h",
    "pruning.c",
    "pruning.h",
    "service.c",
    "service.h",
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
            "recorder.h",
        ],
    ),
    hdrs = ["recorder.h"],
    visibility = ["//tests:__subpackages__"],
    deps = [
        "//access",
        "//admin/cut:instant",
        "//admin/history/format",
        "//admin/objects",
        "//base",
        "//cluster",
        "//cluster:map",
        "//ring",
        "//shard/machine",
        "//shard/node/backup:steps",
        "//wire:proto",
    ],
)

# The commands `history record` and `history stop`.
cc_library(
    name = "commands",
    srcs = DRIVER,
    hdrs = ["commands.h"],
    visibility = [
        "//admin/standby:__subpackages__",
        "//admin_main:__pkg__",
        "//tests:__subpackages__",
    ],
    deps = [
        ":core",
        "//admin/cli",
        "//admin/client",
        "//admin/cut",
        "//admin/history/prune",
        "//admin/history/read",
        "//admin/history/time",
        "//admin/objects:open",
        "//admin/settings",
        "//base",
        "//base:jansson",
        "//base:thread",
        "//cluster",
    ],
)

# tests/models checks that the functions named in docs/models/README.md are in these files.
filegroup(
    name = "sources",
    srcs = glob(["*.c"]),
    visibility = ["//tests/models:__pkg__"],
)
