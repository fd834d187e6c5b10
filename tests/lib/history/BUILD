load("@rules_cc//cc:defs.bzl", "cc_binary", "cc_library")
load("//:torc.bzl", "TORC_CORE_COPTS")

package(default_visibility = ["//visibility:private"])

# The fuzz test builds this file with a planted bug.
exports_files(
    ["text.c"],
    visibility = ["//tests:__subpackages__"],
)

# Pure, because the simulator links it.
cc_library(
    name = "history",
    testonly = True,
    srcs = [
        "check.c",
        "history.c",
        "model.c",
        "text.c",
        "tried.c",
        "tried.h",
    ],
    hdrs = [
        "check.h",
        "history.h",
        "model.h",
        "text.h",
    ],
    copts = TORC_CORE_COPTS,
    visibility = ["//tests:__subpackages__"],
    deps = ["//lib/base"],
)

cc_library(
    name = "cycles",
    testonly = True,
    srcs = ["cycles.c"],
    hdrs = ["cycles.h"],
    copts = TORC_CORE_COPTS,
    visibility = ["//tests:__subpackages__"],
    deps = ["//lib/base"],
)

cc_binary(
    name = "check",
    testonly = True,
    srcs = ["check_main.c"],
    visibility = ["//tests:__subpackages__"],
    deps = [
        ":history",
        "//lib/base",
    ],
)
