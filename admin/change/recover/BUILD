load("@rules_cc//cc:defs.bzl", "cc_library")

# The command `recover`.
cc_library(
    name = "recover",
    srcs = [
        "print.c",
        "recover.c",
    ],
    hdrs = [
        "commands.h",
        "print.h",
    ],
    visibility = [
        "//admin/main:__pkg__",
        "//tests:__subpackages__",
    ],
    deps = [
        "//admin/cli",
        "//admin/client",
        "//admin/client/recovery:drive",
        "//admin/client/recovery:run",
        "//lib/access",
        "//lib/base",
        "//lib/base:jansson",
        "//lib/base:system",
    ],
)
