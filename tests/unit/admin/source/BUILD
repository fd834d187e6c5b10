load("@rules_cc//cc:defs.bzl", "cc_library")
load("//tests:defs.bzl", "torc_unit_test")

# tests/cluster/moving_in has the tests with real servers.
cc_library(
    name = "mock",
    testonly = True,
    srcs = ["mock.c"],
    hdrs = ["mock.h"],
    deps = [
        "//admin/cli",
        "//admin/source",
        "//base",
        "//base:thread",
    ],
)

[
    torc_unit_test(
        name = name + "_test",
        deps = [
            ":mock",
            "//tests/lib:counting",
            "//tests/lib:scratch",
        ],
    )
    for name in [
        "address",
        "checks",
        "disk",
        "fetch",
        "link",
        "position",
        "psync",
        "replica",
        "reply",
        "spool",
        "stream",
    ]
]
