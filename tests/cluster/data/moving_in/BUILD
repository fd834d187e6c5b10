load("//tests/cluster:defs.bzl", "CLUSTER_BINARIES")

DATA = CLUSTER_BINARIES + [
    "//tests/cluster/shard/by_hand:libnames.so",
    "//tests/cluster/shard/by_hand:processes.py",
    "//tests/cluster/services/follow:following.py",
    "//tests/cluster/router/payloads:samples.py",
    "//tests/cluster/data/redis_files:servers.py",
    "//tests/cluster/router/users:talk.py",
]

# `import` from an address: logins, lost connections, failovers and limits, with Debian's Redis.
sh_test(
    name = "sources_test",
    size = "medium",
    srcs = ["sources.py"],
    data = DATA,
    tags = ["process"],
)

# The same with the servers that TORC_REDIS_SERVERS names.
sh_test(
    name = "newer_test",
    size = "large",
    srcs = ["sources.py"],
    data = DATA,
    env = {"TORC_NEWER_SOURCES": "1"},
    tags = [
        "long",
        "process",
    ],
)

# An application moves from Redis to torc in the middle of its jobs.
[
    sh_test(
        name = name + "_test",
        size = "large",
        srcs = ["jobs.py"],
        args = [name],
        data = DATA + ["//tests/compat/clients/queues:applications"],
        tags = [
            "long",
            "process",
        ],
    )
    for name in [
        "bullmq",
        "celery",
    ]
]
