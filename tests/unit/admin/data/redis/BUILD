load("@rules_cc//cc:defs.bzl", "cc_library")
load("//tests:defs.bzl", "torc_unit_test")

cc_library(
    name = "rewrite",
    testonly = True,
    srcs = ["rewrite.c"],
    hdrs = [
        "fixture.h",
        "rewrite.h",
    ],
    visibility = ["//tests/fuzz/admin:__pkg__"],
    deps = [
        "//admin/data/redis",
        "//lib/base",
    ],
)

[
    torc_unit_test(
        name = source[:-2],
        data = ["//tests/fuzz/admin:rdb_files"],
        deps = [
            ":rewrite",
            "//admin/data/redis",
            "//lib/collection",
            "//router/rdb",
            "//tests/lib:counting",
            "//tests/lib:scratch",
        ],
    )
    for source in glob(["*_test.c"])
]
