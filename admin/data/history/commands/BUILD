load("@rules_cc//cc:defs.bzl", "cc_library")

# The commands that read an archive.
cc_library(
    name = "commands",
    srcs = glob(["*.c"]),
    hdrs = glob(["*.h"]),
    linkopts = ["-lcrypto"],
    visibility = [
        "//admin/main:__pkg__",
        "//admin/services/standby:__subpackages__",
        "//tests:__subpackages__",
    ],
    deps = [
        "//admin/cli",
        "//admin/client",
        "//admin/data/backup",
        "//admin/data/backup:archive",
        "//admin/data/history/check",
        "//admin/data/history/extract",
        "//admin/data/history/read",
        "//admin/data/history/time",
        "//admin/data/objects",
        "//admin/data/objects:open",
        "//admin/data/points",
        "//lib/access",
        "//lib/base",
        "//lib/base:jansson",
        "//lib/collection",
        "//router/resp",
    ],
)
