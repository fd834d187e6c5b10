load("//tests:defs.bzl", "torc_unit_test")

[
    torc_unit_test(
        name = name,
        deps = [
            "//ring",
            "//ring/cluster:usage",
            "//shard/machine",
            "//shard/node/usage",
            "//tests/lib:trio",
            "//tests/lib:trio_map",
            "//tests/lib:trio_old",
        ],
    )
    for name in [
        "recounts_test",
        "report_test",
    ]
]

torc_unit_test(
    name = "databases_test",
    deps = [
        "//shard/node/usage",
        "//tests/unit/router:two_routers",
    ],
)
