load("//tests:defs.bzl", "torc_unit_test")

[
    torc_unit_test(
        name = name + "_test",
        srcs = [
            name + "_test.c",
            "sample.h",
        ],
        deps = [
            "//admin/config",
            "//admin/config:survey",
        ],
    )
    for name in [
        "catalog",
        "plan",
        "processes",
        "survey",
    ]
]
