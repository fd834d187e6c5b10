load("@rules_cc//cc:defs.bzl", "cc_binary")

cc_binary(
    name = "width",
    testonly = True,
    srcs = ["main.c"],
    deps = [
        "//lib/base",
        "//tests/cost/traffic:cluster",
    ],
)

sh_test(
    name = "width_test",
    size = "medium",
    srcs = ["width_test.py"],
    args = ["$(location :width)"],
    data = [
        "figures.txt",
        ":width",
        "//benchmarks/run:width_shapes",
    ],
    tags = ["harness"],
)
