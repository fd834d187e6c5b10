load("//tests:defs.bzl", "torc_unit_test")

torc_unit_test(
    name = "harm_test",
    deps = ["//admin/configure/user"],
)
