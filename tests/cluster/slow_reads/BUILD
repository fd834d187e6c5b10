load("@rules_cc//cc:defs.bzl", "cc_binary")

# A library for LD_PRELOAD that slows down reads of the state's files, and counts those of the loop.
cc_binary(
    name = "libslow_reads.so",
    testonly = True,
    srcs = ["slow_reads.c"],
    linkshared = True,
    visibility = [
        "//benchmarks:__subpackages__",
        "//tests:__subpackages__",
    ],
)
