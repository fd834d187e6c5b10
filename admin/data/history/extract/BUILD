load("@rules_cc//cc:defs.bzl", "cc_library")

# Merges images and changes into the rows of one point, and makes a backup of them.
cc_library(
    name = "extract",
    srcs = glob(["*.c"]),
    hdrs = glob(["*.h"]),
    visibility = [
        "//admin:__subpackages__",
        "//tests:__subpackages__",
    ],
    deps = [
        "//admin/cli",
        "//admin/client",
        "//admin/data/backup",
        "//admin/data/backup:archive",
        "//admin/data/history/check:finding",
        "//admin/data/history/read",
        "//admin/data/points",
        "//admin/data/redis",
        "//lib/access",
        "//lib/base",
        "//ring",
    ],
)
