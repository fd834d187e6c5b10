load("//tests:defs.bzl", "torc_unit_test")

torc_unit_test(
    name = "counting_test",
    deps = ["//tests/lib:counting"],
)

torc_unit_test(
    name = "presets_test",
    deps = [
        "//lib/base:settings",
        "//router/driver:config",
        "//shard/driver:config",
        "//tests/lib/presets:node",
        "//tests/lib/presets:router",
    ],
)
