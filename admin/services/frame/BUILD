load("@rules_cc//cc:defs.bzl", "cc_library")

package(default_visibility = [
    "//admin/services:__subpackages__",
    "//tests:__subpackages__",
])

# This part does no I/O, so the recorder's core uses it too.
cc_library(
    name = "report",
    hdrs = ["report.h"],
    deps = [
        "//lib/base",
        "//lib/wire:proto",
    ],
)

# Signals, readiness, backoff, the log, and the reports to the nodes.
cc_library(
    name = "frame",
    srcs = glob(["*.c"]),
    hdrs = [
        "log.h",
        "nodes.h",
        "service.h",
    ],
    deps = [
        ":report",
        "//admin/cli",
        "//admin/client",
        "//lib/base",
        "//lib/base:log",
        "//lib/base:thread",
        "//ring/cluster:map",
    ],
)
