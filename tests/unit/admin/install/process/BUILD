load("//tests:defs.bzl", "torc_unit_test")

torc_unit_test(
    name = "process_test",
    deps = [
        "//admin/install/process",
        "//tests/lib:scratch",
    ],
)
