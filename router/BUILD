load("@rules_cc//cc:defs.bzl", "cc_library")
load("//:torc.bzl", "TORC_CORE_COPTS")

package(default_visibility = ["//visibility:private"])

package_group(
    name = "users",
    packages = [
        "//benchmarks/...",
        "//router/...",
        "//tests/...",
    ],
)

# The public header of libtorc, the one that is installed.
exports_files(["torc.h"])

cc_library(
    name = "torc_h",
    hdrs = ["torc.h"],
    visibility = ["//visibility:public"],
)

# The same as <torc.h>, as it is when it is installed.
cc_library(
    name = "installed_h",
    hdrs = ["torc.h"],
    strip_include_prefix = "/router",
    visibility = ["//visibility:public"],
)

# router.h alone, for the rooms that it is carried out in.
cc_library(
    name = "contract",
    hdrs = ["router.h"],
    copts = TORC_CORE_COPTS,
    visibility = [
        "//router/connection:__pkg__",
        "//router/dispatch:__pkg__",
    ],
    deps = [
        "//lib/base",
        "//lib/wire:envelope",
        "//router/courier",
    ],
)

# The whole core: what clients and nodes send in, what they get out. Pure.
cc_library(
    name = "router",
    hdrs = ["router.h"],
    copts = TORC_CORE_COPTS,
    visibility = [
        "//benchmarks:__subpackages__",
        "//router/driver:__pkg__",
        "//tests:__subpackages__",
    ],
    deps = [
        ":contract",
        "//router/dispatch",
    ],
)
