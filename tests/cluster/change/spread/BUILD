load("//tests/cluster:defs.bzl", "torc_python_test")

# Six nodes on loopback whose settings name hosts and zones. No case measures a time.
[
    torc_python_test(
        name = name,
        script = "spread.py",
        args = cases,
        tags = tags,
    )
    for name, cases, tags in [
        ("labels_test", ["labels_change"], ["long"]),
        ("machines_test", ["a_machine_is_replaced", "a_host_returns_node_by_node", "a_preferred_zone_fails"], ["long"]),
    ]
]
