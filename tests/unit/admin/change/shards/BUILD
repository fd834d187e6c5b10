load("//tests:defs.bzl", "torc_unit_test")

torc_unit_test(
    name = "shard_test",
    deps = [
        "//admin/change/grow",
        "//admin/change/shards",
        "//tests/lib:mock_cluster",
        "//tests/unit/admin:blank",
    ],
)
