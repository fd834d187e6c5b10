load("@rules_cc//cc:defs.bzl", "cc_library")

package(default_visibility = [
    "//admin/services:__subpackages__",
    "//tests:__subpackages__",
])

# Signals, readiness, backoff, and the log.
cc_library(
    name = "frame",
    srcs = glob(["*.c"]),
    hdrs = [
        "log.h",
        "nodes.h",
        "service.h",
    ],
    deps = [
        "//admin/cli",
        "//admin/client",
        "//lib/base",
        "//lib/base:log",
        "//lib/base:thread",
        "//ring/cluster:map",
    ],
)
