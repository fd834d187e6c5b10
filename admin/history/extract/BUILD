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
        "//access",
        "//admin/backup",
        "//admin/backup:archive",
        "//admin/cli",
        "//admin/client",
        "//admin/history/format",
        "//admin/history/read",
        "//admin/redis",
        "//base",
        "//ring",
    ],
)
