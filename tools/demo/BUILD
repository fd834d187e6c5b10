load("@rules_cc//cc:defs.bzl", "cc_binary")

# ./dev demo: prints a run of tests/sim/lockstep, and explains its steps.
cc_binary(
    name = "demo",
    testonly = True,
    srcs = [
        "arguments.c",
        "demo.h",
        "main.c",
        "print.c",
        "sentences.c",
    ],
    visibility = ["//tests/sim/lockstep:__pkg__"],
    deps = [
        "//lib/base",
        "//lib/base:commit",
        "//lib/base:program",
        "//tests/sim/lockstep",
    ],
)
