load("//tests/cluster:defs.bzl", "CLUSTER_BINARIES")

# The mistakes of an operator with torc-setup, on machines that run.
[
    sh_test(
        name = name + "_test",
        size = "medium",
        srcs = ["mistakes.py"],
        args = [name],
        data = CLUSTER_BINARIES + ["//admin:torc-setup"],
        tags = ["process"],
    )
    for name in [
        "one_machine",
        "three_machines",
    ]
]
