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
        "//lib/base",
        "//lib/base:heap",
        "//router/resp",
        "//shard/store/state:kv",
        "//shard/store/state:kv_int",
        "//tests/cost/traffic:cluster",
        "//tests/sim/store:sim_kv",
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
