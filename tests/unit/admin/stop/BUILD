load("//tests:defs.bzl", "torc_unit_test")

[
    torc_unit_test(
        name = name + "_test",
        deps = [
            "//admin/stop",
            "//tests/lib:simple_map",
        ],
    )
    for name in [
        "machines",
        "verdict",
    ]
]
