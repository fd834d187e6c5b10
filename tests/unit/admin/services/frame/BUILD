load("//tests:defs.bzl", "torc_unit_test")

torc_unit_test(
    name = "frame_test",
    srcs = [
        "log_test.c",
        "service_test.c",
    ],
    deps = [
        "//admin/cli",
        "//admin/services/frame",
    ],
)
