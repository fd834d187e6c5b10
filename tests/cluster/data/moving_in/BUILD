load("//tests/cluster:defs.bzl", "torc_python_test")

# `import` from an address: logins, lost connections, failovers and limits, with Debian's Redis.
torc_python_test(
    name = "sources_test",
    script = "sources.py",
    tags = ["long"],
)

# The same with the servers that TORC_REDIS_SERVERS names.
torc_python_test(
    name = "newer_test",
    size = "large",
    script = "sources.py",
    env = {"TORC_NEWER_SOURCES": "1"},
    tags = ["long"],
)

# An application moves from Redis to torc in the middle of its jobs.
[
    torc_python_test(
        name = name + "_test",
        size = "large",
        script = "jobs.py",
        args = [name],
        data = ["//tests/compat/clients/queues:applications"],
        tags = ["long"],
    )
    for name in [
        "bullmq",
        "celery",
    ]
]
