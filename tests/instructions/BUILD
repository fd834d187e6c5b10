load("@rules_cc//cc:defs.bzl", "cc_binary")

# ./dev bench --instructions runs it under callgrind.
cc_binary(
    name = "instructions",
    testonly = True,
    srcs = glob([
        "*.c",
        "*.h",
    ]),
    linkopts = ["-lmd"],
    deps = [
        "//base",
        "//base:heap",
        "//router/resp",
        "//store/state:kv",
        "//store/state:kv_int",
        "//tests/sim/store:sim_kv",
        "//tests/traffic:cluster",
    ],
)

sh_test(
    name = "instructions_test",
    size = "medium",
    srcs = ["instructions_test.py"],
    args = ["$(location :instructions)"],
    data = [
        "figures.txt",
        ":instructions",
        "//benchmarks/run:meter",
    ],
    tags = ["harness"],
)
