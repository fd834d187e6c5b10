load("@rules_cc//cc:defs.bzl", "cc_library")

# Commands that change the limits of sizes, the loading mark and the feature level.
cc_library(
    name = "settings",
    srcs = glob(["*.c"]),
    hdrs = glob(["*.h"]),
    visibility = [
        "//admin/backup:__pkg__",
        "//admin/follow:__pkg__",
        "//admin/history:__subpackages__",
        "//admin/redis:__pkg__",
        "//admin/standby:__pkg__",
        "//admin_main:__pkg__",
        "//devcluster:__pkg__",
        "//tests:__subpackages__",
    ],
    deps = [
        "//admin/cli",
        "//admin/client",
        "//base:jansson",
        "//cluster",
        "//cluster:map",
    ],
)
