load("//tests:defs.bzl", "torc_unit_test")

torc_unit_test(
    name = "follow_test",
    srcs = glob(["*_test.c"]),
    deps = ["//admin/follow"],
)
