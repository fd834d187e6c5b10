load("//tests:defs.bzl", "torc_unit_test")

torc_unit_test(
    name = "hot_test",
    deps = [
        "//admin/inspect/hot",
        "//tests/unit/admin:mock",
    ],
)
