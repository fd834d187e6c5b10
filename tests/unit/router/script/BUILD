load("@rules_cc//cc:defs.bzl", "cc_library")
load("//tests:defs.bzl", "torc_unit_test")

package(default_visibility = ["//visibility:private"])

cc_library(
    name = "engine",
    testonly = True,
    srcs = ["engine.c"],
    hdrs = ["engine.h"],
    deps = [
        "//lib/base:criterion",
        "//router/script",
        "//tests/lib:counting",
        "//tests/lib:test_body",
    ],
)

[
    torc_unit_test(
        name = name,
        deps = [":engine"],
    )
    for name in [
        "functions_test",
        "intern_test",
        "memory_limit_test",
        "run_test",
        "same_as_redis_test",
        "script_test",
        "slice_test",
    ]
]

torc_unit_test(
    name = "fiber_test",
    deps = ["//router/script:fiber"],
)
