load("@rules_cc//cc:defs.bzl", "cc_library")

# Reads an archive. It prints nothing, and needs no libcurl.
cc_library(
    name = "read",
    srcs = glob(["*.c"]),
    hdrs = glob(["*.h"]),
    visibility = [
        "//admin:__subpackages__",
        "//tests:__subpackages__",
    ],
    deps = [
        "//admin/cli:text",
        "//admin/data/objects",
        "//admin/data/points",
        "//lib/base",
        "//lib/base:system",
        "//lib/base:thread",
        "//ring",
    ],
)
