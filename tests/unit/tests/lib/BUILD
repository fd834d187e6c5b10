load("//tests:defs.bzl", "torc_unit_test")

torc_unit_test(
    name = "counting_test",
    deps = ["//tests/lib:counting"],
)
