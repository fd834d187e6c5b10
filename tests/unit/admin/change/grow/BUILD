load("//tests:defs.bzl", "torc_unit_test")

[
    torc_unit_test(
        name = name,
        deps = [
            "//admin/change/grow",
            "//tests/lib:simple_map",
        ],
    )
    for name in [
        "choice_test",
        "plan_test",
    ]
]
