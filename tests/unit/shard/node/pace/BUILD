load("//tests:defs.bzl", "torc_unit_test")

[
    torc_unit_test(
        name = name,
        deps = ["//shard/node/pace"],
    )
    for name in [
        "followers_test",
        "lag_test",
    ]
]

torc_unit_test(
    name = "pace_test",
    deps = [
        "//shard/node",
        "//tests/lib:trio",
        "//tests/lib:trio_map",
        "//tests/lib:trio_txn",
    ],
)
