load("@rules_cc//cc:defs.bzl", "cc_binary")

# This rule only links the program, so that it lies beside torc-setup.
cc_binary(
    name = "torc-admin",
    visibility = ["//visibility:public"],
    deps = [
        "//admin/main",
        "//lib/base:commit",
    ],
)

cc_binary(
    name = "torc-setup",
    srcs = ["//admin/install/setup:main.c"],
    visibility = ["//visibility:public"],
    deps = [
        "//admin/cli",
        "//admin/install/setup",
        "//lib/base:commit",
        "//lib/base:program",
    ],
)
