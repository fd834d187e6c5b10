load("//tests:defs.bzl", "torc_unit_test")

torc_unit_test(
    name = "events_test",
    deps = ["//admin/inspect/report"],
)
