load("@rules_cc//cc:defs.bzl", "cc_library")

# Commands that change the limits of sizes, the indexes of names, the loading mark and the feature level.
cc_library(
    name = "settings",
    srcs = glob(["*.c"]),
    hdrs = glob(["*.h"]),
    visibility = [
        "//admin/data/backup:__pkg__",
        "//admin/data/history:__subpackages__",
        "//admin/data/redis:__pkg__",
        "//admin/devcluster:__pkg__",
        "//admin/main:__pkg__",
        "//admin/services/follow:__pkg__",
        "//admin/services/record:__pkg__",
        "//admin/services/standby:__pkg__",
        "//tests:__subpackages__",
    ],
    deps = [
        "//admin/cli",
        "//admin/client",
        "//admin/configure/config",
        "//admin/configure/config:survey",
        "//lib/base",
        "//lib/base:jansson",
        "//ring/cluster",
        "//ring/cluster:map",
    ],
)
