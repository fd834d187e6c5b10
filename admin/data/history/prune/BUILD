load("@rules_cc//cc:defs.bzl", "cc_library")

# Deletes what no kept point needs.
cc_library(
    name = "prune",
    srcs = glob(["*.c"]),
    hdrs = glob(["*.h"]),
    visibility = [
        "//admin:__subpackages__",
        "//tests:__subpackages__",
    ],
    deps = [
        "//admin/data/history/read",
        "//admin/data/objects",
        "//admin/data/points",
        "//lib/base",
    ],
)
