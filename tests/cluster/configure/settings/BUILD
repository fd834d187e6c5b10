load("//tests/cluster:defs.bzl", "torc_python_test")

[
    torc_python_test(
        name = name + "_test",
        script = name + ".py",
        with_cluster = True,
        args = ["long_timeouts"] if name == "limits" else [],
        tags = ["long"],
    )
    for name in [
        "limits",
        "loading",
    ]
]
