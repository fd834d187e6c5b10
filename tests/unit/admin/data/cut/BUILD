load("//tests:defs.bzl", "torc_unit_test")

torc_unit_test(
    name = "budget_test",
    deps = ["//admin/data/cut:instant"],
)

torc_unit_test(
    name = "instant_test",
    deps = [
        "//admin/data/cut:instant",
        "//ring",
        "//tests/lib:trio_map",
    ],
)
