load("//tests:defs.bzl", "torc_unit_test")

exports_files(["sample.h"])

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
            "//tests/unit/admin:blank",
        ],
    )
    for name in [
        "catalog_test",
        "plan_test",
        "processes_test",
        "risk_test",
        "survey_test",
    ]
]
