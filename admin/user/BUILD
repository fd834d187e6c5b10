load("@rules_cc//cc:defs.bzl", "cc_library")

# The commands `user list`, `user set`, `user delete` and `user load`.
cc_library(
    name = "user",
    srcs = glob(["*.c"]),
    hdrs = glob(["*.h"]),
    visibility = [
        "//admin/rotate:__pkg__",
        "//admin_main:__pkg__",
        "//tests:__subpackages__",
    ],
    deps = [
        "//access",
        "//acl",
        "//admin/access:record",
        "//admin/cli",
        "//admin/client",
        "//base",
        "//base:jansson",
        "//base:text",
    ],
)
