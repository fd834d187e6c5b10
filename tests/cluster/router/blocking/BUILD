load("//tests/cluster:defs.bzl", "torc_python_test")

# Blocking commands and the order of pipelines.
[
    torc_python_test(
        name = name,
        script = "blocking.py",
        args = cases,
        tags = tags,
    )
    for name, cases, tags in [
        ("blocking_test", ["without_faults"], []),
        ("blocking_long_test", ["with_faults", "with_a_dead_shard", "with_a_hung_shard"], ["long"]),
    ]
]
