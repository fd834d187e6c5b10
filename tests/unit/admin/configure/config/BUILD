load("//tests:defs.bzl", "torc_unit_test")

[
    torc_unit_test(
        name = name,
        srcs = [
            name + ".c",
            "sample.h",
        ],
        deps = [
            "//admin/configure/config",
            "//admin/configure/config:survey",
        ],
    )
    for name in [
        "catalog_test",
        "plan_test",
        "processes_test",
        "survey_test",
    ]
]
