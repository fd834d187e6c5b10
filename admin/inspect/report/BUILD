load("@rules_cc//cc:defs.bzl", "cc_library")

# The command `report`.
cc_library(
    name = "report",
    srcs = glob(["*.c"]),
    hdrs = glob(["*.h"]),
    visibility = [
        "//admin/main:__pkg__",
        "//tests:__subpackages__",
    ],
    deps = [
        "//admin/cli",
        "//admin/client",
        "//admin/inspect/status",
        "//lib/base",
        "//lib/base:jansson",
        "//lib/base:log",
        "//lib/base:whole_file",
        "//ring/cluster:map",
    ],
)
