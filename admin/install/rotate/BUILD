load("@rules_cc//cc:defs.bzl", "cc_library")

# The command `cluster rotate`.
cc_library(
    name = "rotate",
    srcs = glob(["*.c"]),
    hdrs = glob(["*.h"]),
    visibility = [
        "//admin/main:__pkg__",
        "//tests:__subpackages__",
    ],
    deps = [
        "//admin/cli",
        "//admin/client",
        "//admin/configure/access:admission",
        "//admin/configure/trust",
        "//admin/configure/user",
        "//admin/install/cluster",
        "//lib/access",
        "//lib/base",
        "//lib/base:jansson",
        "//lib/base:whole_file",
        "//lib/net:address",
        "//lib/net:caller",
        "//lib/net:key",
        "//ring/cluster",
        "//router/acl",
        "//router/tls",
        "//router/tls:facts",
        "//router/tls:issue",
    ],
)
