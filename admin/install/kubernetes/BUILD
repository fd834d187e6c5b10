load("@rules_cc//cc:defs.bzl", "cc_library")

cc_library(
    name = "plan",
    srcs = ["plan.c"],
    hdrs = ["plan.h"],
    visibility = ["//tests:__subpackages__"],
    deps = [
        "//lib/base",
        "//ring/cluster:map",
    ],
)

# The command `kubernetes`, which the Helm chart runs.
cc_library(
    name = "kubernetes",
    srcs = glob(
        [
            "*.c",
            "*.h",
        ],
        exclude = [
            "commands.h",
            "plan.*",
        ],
    ),
    hdrs = ["commands.h"],
    linkopts = [
        "-lcurl",
        "-lcrypto",
    ],
    visibility = ["//admin/main:__pkg__"],
    deps = [
        ":plan",
        "//admin/cli",
        "//admin/client",
        "//admin/install/init",
        "//lib/base",
        "//lib/base:jansson",
        "//lib/base:whole_file",
        "//lib/net:key",
        "//ring/cluster",
        "//router/tls:facts",
        "//router/tls:issue",
    ],
)
