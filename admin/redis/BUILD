load("@rules_cc//cc:defs.bzl", "cc_library")

# Imports RDB files, and has the command `export`.
cc_library(
    name = "redis",
    srcs = glob(["*.c"]),
    hdrs = glob(["*.h"]),
    visibility = [
        "//admin/follow:__pkg__",
        "//admin/history:__subpackages__",
        "//admin_main:__pkg__",
        "//tests:__subpackages__",
    ],
    deps = [
        "//admin/backup",
        "//admin/backup:archive",
        "//admin/cli",
        "//admin/client",
        "//admin/settings",
        "//base",
        "//base:jansson",
        "//base:whole_file",
        "//cluster:map",
        "//collection",
        "//rdb",
        "//ring",
        "//router/resp",
        "//router/script",
    ],
)
