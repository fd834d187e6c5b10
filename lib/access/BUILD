load("@rules_cc//cc:defs.bzl", "cc_library")
load("//:torc.bzl", "TORC_CORE_COPTS")

# The access record, its encoding and changes, and what each role may send. Pure.
cc_library(
    name = "access",
    srcs = glob(["*.c"]),
    hdrs = glob(["*.h"]),
    copts = TORC_CORE_COPTS,
    visibility = ["//visibility:public"],
    deps = [
        "//lib/base",
        "//lib/wire:envelope",
        "//lib/wire:op",
        "//lib/wire:proto",
        "//lib/wire:relay",
    ],
)
