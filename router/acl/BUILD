load("@rules_cc//cc:defs.bzl", "cc_library")
load("//:torc.bzl", "TORC_CORE_COPTS")

package(default_visibility = ["//visibility:private"])

package_group(
    name = "users",
    packages = [
        "//admin/...",
        "//admin/devcluster/...",
        "//router/...",
        "//tests/...",
    ],
)

# Users of Redis clients: their rules, their passwords, and what they may do. Pure.
cc_library(
    name = "acl",
    srcs = glob(["*.c"]),
    hdrs = glob(["*.h"]),
    copts = TORC_CORE_COPTS,
    linkopts = ["-lmd"],
    textual_hdrs = ["commands.def"],
    visibility = [":users"],
    deps = ["//lib/base"],
)
