load("//tests:defs.bzl", "torc_program_test", "torc_unit_test")

package(default_visibility = ["//visibility:private"])

torc_unit_test(
    name = "io_test",
    deps = [
        "//lib/wire:op",
        "//router/libtorc/driver:io",
    ],
)

torc_program_test(
    name = "handle_test",
    size = "small",
    tags = [
        "tsan",
        "unit",
    ],
    deps = [
        "//router/libtorc/driver:commands",
        "//router/libtorc/driver:torc",
    ],
)
