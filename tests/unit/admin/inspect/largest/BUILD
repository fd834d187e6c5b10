load("//tests:defs.bzl", "torc_unit_test")

torc_unit_test(
    name = "tally_test",
    deps = [
        "//admin/inspect/largest",
    ],
)
