load("@rules_cc//cc:defs.bzl", "cc_library")

# The command `cluster rotate`.
cc_library(
    name = "rotate",
    srcs = glob(["*.c"]),
    hdrs = glob(["*.h"]),
    visibility = [
        "//admin_main:__pkg__",
        "//tests:__subpackages__",
    ],
    deps = [
        "//access",
        "//acl",
        "//admin/access:admission",
        "//admin/access:record",
        "//admin/cli",
        "//admin/client",
        "//admin/cluster",
        "//admin/user",
        "//base",
        "//base:jansson",
        "//base:whole_file",
        "//cluster",
        "//net:address",
        "//net:key",
        "//tls:facts",
        "//tls:issue",
    ],
)
