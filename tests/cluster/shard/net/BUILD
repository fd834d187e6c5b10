load("//tests/cluster:defs.bzl", "torc_cluster_test")

# Pauses nodes twice, in the long test a hundred times.
[
    torc_cluster_test(
        name = name,
        srcs = ["pauses_test.c"],
        args = args,
        size = size,
        tags = tags,
    )
    for name, args, size, tags in [
        ("pauses_test", [], "medium", []),
        ("pauses_long_test", ["100"], "large", ["long"]),
    ]
]
