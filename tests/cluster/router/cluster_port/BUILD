load("//tests/cluster:defs.bzl", "torc_python_test")

[
    torc_python_test(
        name = name + "_test",
        size = "large",
        script = "cluster_port.py",
        args = cases,
        tags = tags,
    )
    for name, cases, tags in [
        ("clients", ["clients_survive_a_router"], []),
        ("users", ["users_and_tls_hold"], ["long"]),
        ("outages", ["routers_without_voters_or_nodes"], ["long"]),
        ("old_list", ["an_old_list_outlives_rolling_restarts"], ["long"]),
        ("scans", ["no_scan_misses_a_key_while_routers_restart"], ["long"]),
    ]
]

[
    torc_python_test(
        name = name + "_test",
        size = "large",
        script = "receipts.py",
        args = cases,
        tags = tags,
    )
    for name, cases, tags in [
        ("receipts", ["elements_outlive_their_router"], []),
        ("receipts_long", ["a_paused_router_loses_nothing", "a_backup_has_the_receipts", "busy_workers_lose_nothing"], ["long"]),
    ]
]
