load("//tests/cluster:defs.bzl", "CLUSTER_BINARIES")

# Lost secrets, the questions before harm, and the bug report.
[
    sh_test(
        name = name,
        size = "medium",
        srcs = [script],
        args = cases,
        data = CLUSTER_BINARIES + [
            "machines.py",
            "//admin:torc-setup",
            "//docs:packaged",
        ],
        tags = ["process"] + tags,
    )
    for name, script, cases, tags in [
        ("profile_test", "procedures.py", ["a_lost_profile"], []),
        ("machine_test", "procedures.py", ["a_stolen_machine"], ["long"]),
        ("mistakes_test", "procedures.py", ["steps_that_are_left_out"], ["long"]),
        ("operator_test", "commands.py", [], []),
    ]
]
