load("@rules_cc//cc:defs.bzl", "cc_library")
load("//:torc.bzl", "TORC_CORE_COPTS")

package(default_visibility = ["//visibility:private"])

package_group(
    name = "users",
    packages = [
        "//admin/...",
        "//shard/...",
        "//tests/...",
    ],
)

# Pure: decides when the cluster balances itself.
cc_library(
    name = "balancer",
    srcs = glob(["*.c"]),
    hdrs = glob(["*.h"]),
    copts = TORC_CORE_COPTS,
    visibility = [":users"],
    deps = [
        "//base",
        "//cluster",
        "//cluster:map",
        "//cluster:usage",
        "//ring",
        "//wire:proto",
    ],
)
