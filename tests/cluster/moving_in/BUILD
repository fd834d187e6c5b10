load("//tests/cluster:defs.bzl", "CLUSTER_BINARIES")

DATA = CLUSTER_BINARIES + [
    "//tests/cluster/by_hand:libnames.so",
    "//tests/cluster/by_hand:processes.py",
    "//tests/cluster/follow:following.py",
    "//tests/cluster/payloads:samples.py",
    "//tests/cluster/redis_files:servers.py",
    "//tests/cluster/users:talk.py",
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
        data = DATA + ["//tests/clients/queues:applications"],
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
