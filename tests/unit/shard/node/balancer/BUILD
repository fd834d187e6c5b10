load("//tests:defs.bzl", "torc_unit_test")

torc_unit_test(
    name = "balancer_test",
    tags = ["slow"],
    deps = [
        "//ring/cluster",
        "//shard/move:pace",
        "//shard/node",
        "//tests/lib:long",
        "//tests/lib:trio_balance",
        "//tests/lib:trio_txn",
    ],
)
