load("@rules_cc//cc:defs.bzl", "cc_binary")

# This rule only links the program, so that it lies beside torc-setup.
cc_binary(
    name = "torc-admin",
    visibility = ["//visibility:public"],
    deps = [
        "//admin_main",
        "//base:commit",
    ],
)

cc_binary(
    name = "torc-setup",
    srcs = ["//admin/setup:main.c"],
    visibility = ["//visibility:public"],
    deps = [
        "//admin/cli",
        "//admin/setup",
        "//base:commit",
        "//base:program",
    ],
)
