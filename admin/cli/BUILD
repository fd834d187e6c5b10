load("@rules_cc//cc:defs.bzl", "cc_library")

# The command line, questions to the operator, messages and JSON.
cc_library(
    name = "cli",
    srcs = glob(["*.c"]),
    hdrs = glob(["*.h"]),
    visibility = [
        "//admin:__subpackages__",
        "//benchmarks/cuts:__pkg__",
        "//tests:__subpackages__",
    ],
    deps = [
        "//lib/base",
        "//lib/base:jansson",
        "//lib/base:log",
        "//lib/base:program",
        "//lib/base:system",
        "//lib/base:wording",
        "//lib/wire:proto",
        "//ring/cluster",
        "//ring/cluster:map",
    ],
)
