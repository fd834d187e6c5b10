load("@rules_cc//cc:defs.bzl", "cc_library")

# The commands that read an archive.
cc_library(
    name = "commands",
    srcs = glob(["*.c"]),
    hdrs = glob(["*.h"]),
    visibility = [
        "//admin/standby:__subpackages__",
        "//admin_main:__pkg__",
        "//tests:__subpackages__",
    ],
    deps = [
        "//admin/backup",
        "//admin/backup:archive",
        "//admin/cli",
        "//admin/client",
        "//admin/history/check",
        "//admin/history/extract",
        "//admin/history/format",
        "//admin/history/read",
        "//admin/history/time",
        "//admin/objects",
        "//admin/objects:open",
        "//base",
        "//base:jansson",
        "//collection",
        "//router/resp",
    ],
)
