load("//tests:defs.bzl", "torc_unit_test")

torc_unit_test(
    name = "format_test",
    srcs = glob(["*_test.c"]),
    deps = [
        "//admin/data/history/time",
        "//tests/lib:counting",
        "//tests/lib:memory_objects",
        "//tests/unit/admin/data/history:model",
    ],
)
