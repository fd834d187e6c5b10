load("@rules_cc//cc:defs.bzl", "cc_binary")

cc_binary(
    name = "lone",
    testonly = True,
    srcs = ["main.c"],
    deps = [
        "//lib/base",
        "//tests/cost/traffic:cluster",
    ],
)

sh_test(
    name = "lone_test",
    size = "small",
    srcs = ["lone_test.sh"],
    args = ["$(location :lone)"],
    data = [
        "figures.txt",
        ":lone",
    ],
    tags = ["harness"],
)
