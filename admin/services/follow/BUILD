load("@rules_cc//cc:defs.bzl", "cc_library")

# The command `import`, and the cluster's side of following a live Redis.
cc_library(
    name = "follow",
    srcs = glob(["*.c"]),
    hdrs = glob(["*.h"]),
    visibility = [
        "//admin/main:__pkg__",
        "//tests:__subpackages__",
    ],
    deps = [
        "//admin/cli",
        "//admin/client",
        "//admin/configure/settings",
        "//admin/data/backup",
        "//admin/data/redis",
        "//admin/data/source",
        "//admin/services/frame",
        "//lib/base",
        "//lib/base:jansson",
        "//lib/base:system",
        "//lib/base:thread",
        "//lib/collection",
        "//lib/net:address",
        "//ring/cluster",
        "//ring/cluster:map",
        "//router:torc_h",
        "//router/dispatch",
        "//router/libtorc/driver:commands",
        "//router/rdb",
        "//router/resp",
    ],
)
