load("//tests:defs.bzl", "torc_unit_test")

package(default_visibility = ["//visibility:private"])

torc_unit_test(
    name = "format_test",
    data = [
        "segment.hex",
        "superblock.hex",
    ],
    tags = ["golden"],
    deps = [
        "//shard/store/log",
        "//tests/lib:counting",
        "//tests/lib:log_disk",
    ],
)
