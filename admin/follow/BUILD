load("@rules_cc//cc:defs.bzl", "cc_library")

# The command `import`, and the cluster's side of following a live Redis.
cc_library(
    name = "follow",
    srcs = glob(["*.c"]),
    hdrs = glob(["*.h"]),
    visibility = [
        "//admin_main:__pkg__",
        "//tests:__subpackages__",
    ],
    deps = [
        "//admin/backup",
        "//admin/cli",
        "//admin/client",
        "//admin/history/time",
        "//admin/redis",
        "//admin/settings",
        "//admin/source",
        "//base",
        "//base:jansson",
        "//base:thread",
        "//cluster:map",
        "//collection",
        "//router:torc_h",
        "//router/dispatch",
        "//router/libtorc/driver:commands",
        "//router/resp",
    ],
)
