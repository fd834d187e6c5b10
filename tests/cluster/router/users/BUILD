load("//tests/cluster:defs.bzl", "torc_python_test")

# Users of Redis clients, with real nodes and routers.
[
    torc_python_test(
        name = name + "_test",
        script = name + ".py",
    )
    for name in [
        "beside_redis",
        "databases",
        "one_selector",
        "saved_files",
        "users",
    ]
]
