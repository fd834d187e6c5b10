load("@rules_cc//cc:defs.bzl", "cc_library")

# The command `report`.
cc_library(
    name = "report",
    srcs = glob(["*.c"]),
    hdrs = glob(["*.h"]),
    visibility = [
        "//admin_main:__pkg__",
        "//tests:__subpackages__",
    ],
    deps = [
        "//admin/cli",
        "//admin/client",
        "//admin/status",
        "//base",
        "//base:jansson",
        "//base:log",
        "//base:whole_file",
        "//cluster:map",
    ],
)
