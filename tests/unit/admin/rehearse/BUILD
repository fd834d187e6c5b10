load("//tests:defs.bzl", "torc_unit_test")

[
    torc_unit_test(
        name = name,
        deps = [
            "//admin/rehearse",
            "//tests/lib:simple_map",
        ],
    )
    for name in [
        "forecast_test",
        "loss_test",
    ]
]
