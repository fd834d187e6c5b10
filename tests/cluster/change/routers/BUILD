load("//tests/cluster:defs.bzl", "torc_python_test")

[
    torc_python_test(
        name = name + "_test",
        script = "routers.py",
        args = cases,
        tags = tags,
    )
    for name, cases, tags in [
        ("life", ["routers_come_and_go"], []),
        ("refused", ["a_revoked_key_and_an_old_certificate_are_problems"], []),
        ("seeds", ["a_router_outlives_its_seeds"], []),
        ("alerts", ["a_lost_router_raises_alerts"], ["long"]),
    ]
]
