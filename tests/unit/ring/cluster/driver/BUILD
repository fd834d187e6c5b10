load("//tests:defs.bzl", "torc_unit_test")

torc_unit_test(
    name = "follower_test",
    deps = [
        "//ring/cluster/driver:follower",
        "//shard/driver:config",
    ],
)
