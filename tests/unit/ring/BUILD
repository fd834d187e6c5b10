load("//tests:defs.bzl", "torc_purity_test", "torc_unit_test")

package(default_visibility = ["//visibility:private"])

torc_unit_test(
    name = "token_test",
    deps = ["//ring"],
)

torc_unit_test(
    name = "ring_test",
    deps = [
        "//ring",
        "//tests/lib:counting",
    ],
)

torc_purity_test(
    name = "ring_purity_test",
    core = "//ring",
)

torc_unit_test(
    name = "usage_test",
    deps = ["//ring"],
)
