load("@rules_cc//cc:defs.bzl", "cc_binary")

cc_binary(
    name = "series",
    srcs = ["series.c"],
    visibility = ["//tests:__subpackages__"],
    deps = [
        "//admin/cli",
        "//admin/client",
        "//admin/client/cut",
        "//admin/client/cut:instant",
    ],
)
