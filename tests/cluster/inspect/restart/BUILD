load("//tests/cluster:defs.bzl", "torc_python_test")

[
    torc_python_test(
        name = name + "_test",
        script = name + ".py",
        data = data,
    )
    for name, data in [
        # `ok-to-stop`, and the loop of docs/run/upgrading.md.
        (
            "rolling",
            ["//docs:packaged"],
        ),
        # Somebody deletes all data: the audit log, `backup --keep`, and the way back.
        (
            "accident",
            [],
        ),
    ]
]
