load("//tests/cluster/install/keys:defs.bzl", "KEYED_DATA")

# `torc-admin recover` with real processes. A test without a list of cases runs all of its file.
[
    sh_test(
        name = name,
        size = "large" if tags else "medium",
        srcs = [script],
        args = cases,
        data = KEYED_DATA + ["disaster.py"],
        tags = ["process"] + tags,
    )
    for name, script, cases, tags in [
        (
            "wiped_test",
            "three.py",
            [
                "two_of_three_are_wiped",
                "an_interrupted_run_is_repeated",
            ],
            [],
        ),
        (
            "three_test",
            "three.py",
            [],
            ["long"],
        ),
        (
            "five_test",
            "five.py",
            [],
            ["long"],
        ),
    ]
]
