load("//tests/cluster:defs.bzl", "torc_python_test")

# Faults for those events and problems that no test of another subject meets.
[
    torc_python_test(
        name = name + "_test",
        script = name + ".py",
        tags = [] if name in ("members", "process") else ["long"],
    )
    for name in [
        "disks",
        "lag",
        "members",
        "older_copy",
        "process",
    ]
]
