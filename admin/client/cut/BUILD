load("@rules_cc//cc:defs.bzl", "cc_library")

package(default_visibility = [
    "//admin/data/backup:__pkg__",
    "//admin/data/history:__subpackages__",
    "//admin/services/record:__pkg__",
    "//admin/services/standby:__pkg__",
    "//benchmarks/cuts:__pkg__",
    "//tests:__subpackages__",
])

# The protocol of a cut, and the budget of a series of cuts. They do no I/O, so tests/cost/traffic runs them too.
cc_library(
    name = "instant",
    srcs = [
        "budget.c",
        "instant.c",
        "survey.c",
        "survey.h",
    ],
    hdrs = [
        "budget.h",
        "instant.h",
    ],
    deps = [
        "//admin/cli:text",
        "//admin/client:leader",
        "//lib/base",
        "//lib/wire:body",
        "//lib/wire:proto",
        "//ring/cluster",
        "//ring/cluster:map",
    ],
)

# Reads the rows of a cut. It does no I/O, so the simulator runs it too.
cc_library(
    name = "reader",
    srcs = [
        "client.c",
        "overlay.c",
        "reader.c",
        "scan.c",
        "snapshot.c",
        "unix_time.c",
        "values.c",
        "walk.c",
    ],
    hdrs = [
        "client.h",
        "overlay.h",
        "reader.h",
        "scan.h",
        "snapshot.h",
        "unix_time.h",
        "values.h",
        "walk.h",
    ],
    deps = [
        ":instant",
        "//lib/base",
        "//lib/collection",
        "//ring",
        "//shard/machine",
        "//shard/node/backup:steps",
    ],
)

# Takes and reads cuts of a real cluster.
cc_library(
    name = "cut",
    srcs = [
        "cut.c",
        "lines.c",
    ],
    hdrs = [
        "cut.h",
        "lines.h",
    ],
    deps = [
        ":instant",
        ":reader",
        "//admin/cli",
        "//admin/client",
        "//lib/base",
        "//lib/base:descriptors",
        "//lib/net",
        "//lib/wire:body",
        "//ring/cluster:map",
    ],
)
