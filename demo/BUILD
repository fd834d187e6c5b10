load("@rules_cc//cc:defs.bzl", "cc_binary")

# ./dev demo: prints a run of tests/lockstep, and explains its steps.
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
    visibility = ["//tests/lockstep:__pkg__"],
    deps = [
        "//base",
        "//base:commit",
        "//base:program",
        "//tests/lockstep",
    ],
)
