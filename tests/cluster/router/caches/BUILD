load("//tests/cluster:defs.bzl", "CLUSTER_BINARIES")

# The router's cache, CLIENT TRACKING and keyspace notifications, with two routers.
[
    sh_test(
        name = name + "_test",
        size = "medium",
        srcs = [name + ".py"],
        data = CLUSTER_BINARIES + data + [
            "two_routers.py",
            "//tests/cluster/shard/by_hand:libnames.so",
            "//tests/cluster/shard/by_hand:processes.py",
            "//tests/cluster/router/users:talk.py",
        ],
        tags = ["process"] + tags,
    )
    for name, data, tags in [
        ("readcache", [], []),
        ("tracking", ["//router/libtorc/examples:put_get"], []),
        ("notifications", [], []),
        ("later_commands", [], []),
        (
            "libraries",
            [
                "//tests/compat/clients:node.sh",
                "//tests/compat/clients:node_packages",
                "redis_py.py",
            ],
            ["long"],
        ),
    ]
]
