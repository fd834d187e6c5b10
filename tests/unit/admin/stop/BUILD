load("//tests:defs.bzl", "torc_unit_test")

[
    torc_unit_test(
        name = name + "_test",
        deps = [
            "//admin/cli",
            "//admin/stop",
            "//tests/lib:simple_map",
        ],
    )
    for name in [
        "check",
        "machines",
        "verdict",
    ]
]
