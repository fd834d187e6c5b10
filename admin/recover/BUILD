load("@rules_cc//cc:defs.bzl", "cc_library")

# One run of a recovery, as a state machine without I/O. The simulator drives it too.
cc_library(
    name = "run",
    hdrs = ["run.h"],
    visibility = ["//tests:__subpackages__"],
    deps = [
        "//cluster:map",
        "//wire:proto",
    ],
)
