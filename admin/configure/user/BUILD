load("@rules_cc//cc:defs.bzl", "cc_library")

# The commands `user list`, `user set`, `user delete` and `user load`.
cc_library(
    name = "user",
    srcs = glob(["*.c"]),
    hdrs = glob(["*.h"]),
    visibility = [
        "//admin/install/rotate:__pkg__",
        "//admin/main:__pkg__",
        "//tests:__subpackages__",
    ],
    deps = [
        "//admin/cli",
        "//admin/client",
        "//lib/access",
        "//lib/base",
        "//lib/base:jansson",
        "//lib/base:text",
        "//lib/base:whole_file",
        "//router/acl",
    ],
)
