load("@rules_cc//cc:defs.bzl", "cc_binary", "cc_library")

package(default_visibility = ["//visibility:private"])

exports_files(
    ["canary_test.sh"],
    visibility = ["//tests:__subpackages__"],
)

# The main() of every fuzz target in the ordinary build (torc_fuzz_test).
cc_library(
    name = "replay_main",
    testonly = True,
    srcs = ["replay_main.c"],
    visibility = ["//tests:__subpackages__"],
    deps = ["//lib/base"],
)

# Decoders that test the replay itself: number 0 has no bug, each of the others has one.
CANARIES = ["canary_%d_fuzz" % bug for bug in range(5)]

[
    cc_binary(
        name = name,
        testonly = True,
        srcs = ["canary_fuzz.c"],
        local_defines = ["CANARY_BUG=%d" % bug],
        tags = ["manual"],
        deps = [
            ":replay_main",
            "//lib/base",
        ],
    )
    for bug, name in enumerate(CANARIES)
]

sh_test(
    name = "canary_test",
    size = "small",
    srcs = ["canary_test.sh"],
    args = ["$(location corpus/canary/three_bytes)"] + ["$(location :%s)" % name for name in CANARIES],
    data = ["corpus/canary/three_bytes"] + CANARIES,
    tags = ["fuzz_replay"],
)

# Takes choices from the bytes of an input.
cc_library(
    name = "input",
    testonly = True,
    hdrs = ["input.h"],
    visibility = ["//tests/fuzz:__subpackages__"],
    deps = ["//lib/base"],
)
