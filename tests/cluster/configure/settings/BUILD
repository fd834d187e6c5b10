load("//tests/cluster:defs.bzl", "torc_cluster_test")

[
    torc_cluster_test(
        name = name + "_test",
        srcs = ["//tests/cluster/router/transactions:main.c"],
        args = ["$(location %s.py)" % name] + (["long_timeouts"] if name == "limits" else []),
        data = [
            name + ".py",
            "//tests/cluster/router/transactions:running.py",
        ],
    )
    for name in [
        "limits",
        "loading",
    ]
]
