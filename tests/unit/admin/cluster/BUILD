load("//tests:defs.bzl", "torc_unit_test")

torc_unit_test(
    name = "files_test",
    deps = ["//admin/cluster"],
)
