load("@rules_cc//cc:defs.bzl", "cc_library")
load("//tests:defs.bzl", "torc_purity_test", "torc_unit_test")

package(default_visibility = ["//tests:__subpackages__"])

cc_library(
    name = "lines",
    testonly = True,
    srcs = ["lines.c"],
    hdrs = ["lines.h"],
    deps = [
        "//lib/base",
        "//lib/collection",
        "//lib/wire:op",
    ],
)

cc_library(
    name = "stored",
    testonly = True,
    srcs = ["stored.c"],
    hdrs = ["stored.h"],
    deps = [
        ":lines",
        "//lib/base",
        "//lib/collection",
        "//tests/lib:counting",
    ],
)

cc_library(
    name = "on_machine",
    testonly = True,
    srcs = ["on_machine.c"],
    hdrs = ["on_machine.h"],
    deps = [
        ":lines",
        "//lib/base",
        "//tests/lib:machine_fixture",
    ],
)

[
    torc_unit_test(
        name = source[:-2],
        deps = [
            ":lines",
            ":stored",
            "//lib/collection",
            "//tests/lib:counting",
        ],
    )
    for source in glob([
        "*_test.c",
        "*/*_test.c",
    ])
]

torc_purity_test(
    name = "purity_test",
    core = "//lib/collection",
)
