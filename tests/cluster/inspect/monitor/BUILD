load("//tests/cluster:defs.bzl", "torc_python_test")

[
    torc_python_test(
        name = name + "_test",
        script = name + ".py",
        data = data,
        tags = ["long"] if name in ("copies", "alerts") else [],
    )
    for name, data in [
        ("endpoint", ["//docs:reference/metrics.md"]),
        ("copies", ["//tests/cluster/shard/holes:lose_keys"]),
        ("rules", ["//docs:reference/alerts.md"]),
        ("alerts", ["//packaging:dashboard.json"]),
    ]
]

torc_python_test(
    name = "failures_test",
    script = "failures.py",
    args = [
        "only_writes_time_out",
        "an_idle_router_loses_one_shard",
    ],
)

torc_python_test(
    name = "minority_test",
    script = "failures.py",
    args = ["an_idle_router_is_in_the_minority"],
    tags = ["long"],
)

# On a loaded machine leaders move, and overloaded commands may fail for other reasons.
torc_python_test(
    name = "failures_alone_test",
    script = "failures.py",
    alone = True,
    args = [
        "a_link_is_reported_though_clients_are_served",
        "lasting_overload_is_a_problem",
    ],
    tags = ["long"],
)
