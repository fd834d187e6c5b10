load("//tests/cluster/install/keys:defs.bzl", "KEYED_DATA")

[
    sh_test(
        name = name + "_test",
        size = "medium",
        srcs = ["routers.py"],
        args = cases,
        data = KEYED_DATA + [
            "//packaging:alerts.yml",
            "//tests/cluster/inspect/monitor:watched.py",
        ],
        tags = ["process"] + tags,
    )
    for name, cases, tags in [
        ("life", ["routers_come_and_go"], []),
        ("refused", ["a_revoked_key_and_an_old_certificate_are_problems"], []),
        ("alerts", ["a_lost_router_raises_alerts"], ["long"]),
    ]
]
