load("//tests:defs.bzl", "torc_unit_test")

torc_unit_test(
    name = "forecast_test",
    deps = [
        "//admin/inspect/rehearse",
        "//tests/lib:simple_map",
        "//tests/unit/admin:blank",
    ],
)
