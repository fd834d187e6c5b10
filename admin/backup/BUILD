load("@rules_cc//cc:defs.bzl", "cc_library")

# The files of a backup.
cc_library(
    name = "archive",
    srcs = glob(["archive*.c"]),
    hdrs = glob(["archive*.h"]),
    visibility = [
        "//admin/history:__subpackages__",
        "//admin/redis:__pkg__",
        "//tests:__subpackages__",
    ],
    deps = [
        "//access",
        "//admin/cli",
        "//admin/objects",
        "//admin/objects:open",
        "//base",
        "//base:jansson",
        "//base:whole_file",
        "//collection",
    ],
)

# The commands `backup` and `restore`.
cc_library(
    name = "backup",
    srcs = glob(
        ["*.c"],
        exclude = ["archive*.c"],
    ),
    hdrs = glob(
        ["*.h"],
        exclude = ["archive*.h"],
    ),
    visibility = [
        "//admin/follow:__pkg__",
        "//admin/history:__subpackages__",
        "//admin/redis:__pkg__",
        "//admin/source:__pkg__",
        "//admin/standby:__pkg__",
        "//admin_main:__pkg__",
        "//tests:__subpackages__",
    ],
    deps = [
        ":archive",
        "//access",
        "//acl",
        "//admin/access:admission",
        "//admin/access:record",
        "//admin/cli",
        "//admin/client",
        "//admin/cut",
        "//admin/cut:instant",
        "//admin/history/format",
        "//admin/objects",
        "//admin/objects:open",
        "//admin/settings",
        "//base",
        "//base:jansson",
        "//base:log",
        "//cluster",
        "//cluster:map",
        "//collection",
        "//net:key",
        "//ring",
        "//router/libtorc/driver:torc",
        "//router/resp",
        "//shard/machine",
        "//wire:op",
    ],
)
