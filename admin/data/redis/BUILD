load("@rules_cc//cc:defs.bzl", "cc_library")

# Imports RDB files, and has the command `export`.
cc_library(
    name = "redis",
    srcs = glob(["*.c"]),
    hdrs = glob(["*.h"]),
    visibility = [
        "//admin/data/history:__subpackages__",
        "//admin/main:__pkg__",
        "//admin/services/follow:__pkg__",
        "//tests:__subpackages__",
    ],
    deps = [
        "//admin/cli",
        "//admin/client",
        "//admin/configure/settings",
        "//admin/data/backup",
        "//admin/data/backup:archive",
        "//lib/base",
        "//lib/base:jansson",
        "//lib/base:whole_file",
        "//lib/collection",
        "//ring",
        "//ring/cluster",
        "//ring/cluster:map",
        "//router/libtorc/driver:commands",
        "//router/rdb",
        "//router/resp",
        "//router/script",
    ],
)
