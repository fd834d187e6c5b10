load("@rules_cc//cc:defs.bzl", "cc_library")

# Visible to the test that plants bugs in this file.
exports_files(
    ["dataset.c"],
    visibility = ["//tests:__subpackages__"],
)

# The data that fills a dev cluster, and the list of what was loaded.
cc_library(
    name = "data",
    srcs = glob(["*.c"]),
    hdrs = glob(["*.h"]),
    visibility = [
        "//admin/devcluster:__pkg__",
        "//tests:__subpackages__",
    ],
    deps = [
        "//admin/cli",
        "//lib/base",
        "//lib/base:log",
        "//lib/base:system",
        "//lib/base:text",
        "//lib/base:whole_file",
        "//router:torc_h",
        "//router/libtorc/driver:torc",
    ],
)
