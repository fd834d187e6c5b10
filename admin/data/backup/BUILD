load("@rules_cc//cc:defs.bzl", "cc_library")

# The files of a backup.
cc_library(
    name = "archive",
    srcs = glob(["archive*.c"]),
    hdrs = glob(["archive*.h"]),
    visibility = [
        "//admin/data/history:__subpackages__",
        "//admin/data/redis:__pkg__",
        "//tests:__subpackages__",
    ],
    deps = [
        "//admin/cli",
        "//admin/client",
        "//admin/data/objects",
        "//admin/data/objects:open",
        "//admin/data/points",
        "//lib/access",
        "//lib/base",
        "//lib/base:jansson",
        "//lib/base:log",
        "//lib/base:whole_file",
        "//lib/collection",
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
        "//admin/data/history:__subpackages__",
        "//admin/data/redis:__pkg__",
        "//admin/data/source:__pkg__",
        "//admin/main:__pkg__",
        "//admin/services/follow:__pkg__",
        "//admin/services/standby:__pkg__",
        "//tests:__subpackages__",
    ],
    deps = [
        ":archive",
        "//admin/cli",
        "//admin/client",
        "//admin/configure/access:admission",
        "//admin/configure/config",
        "//admin/configure/config:survey",
        "//admin/configure/settings",
        "//admin/client/cut",
        "//admin/client/cut:instant",
        "//admin/data/objects",
        "//admin/data/objects:open",
        "//admin/data/points",
        "//lib/access",
        "//lib/base",
        "//lib/base:jansson",
        "//lib/base:log",
        "//lib/collection",
        "//lib/net:key",
        "//lib/wire:op",
        "//ring",
        "//ring/cluster",
        "//ring/cluster:map",
        "//router/acl",
        "//router/libtorc/driver:torc",
        "//router/resp",
        "//shard/machine",
    ],
)
