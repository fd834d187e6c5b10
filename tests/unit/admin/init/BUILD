load("//tests:defs.bzl", "torc_unit_test")

[
    torc_unit_test(
        name = name,
        deps = [
            "//admin/init",
            "//tests/lib:scratch",
        ],
    )
    for name in [
        "binaries_test",
        "profile_test",
        "saved_test",
    ]
]

[
    torc_unit_test(
        name = name,
        deps = ["//admin/init"],
    )
    for name in [
        "compare_test",
        "init_test",
        "map_test",
        "nodes_test",
        "send_test",
        "survey_test",
    ]
]

torc_unit_test(
    name = "renew_test",
    deps = [
        "//admin/init",
        "//base:log",
        "//base:settings",
        "//shard/driver:config",
        "//shard/driver:format",
        "//shard/driver:host",
        "//store/driver:directory",
        "//tests/lib:scratch",
    ],
)
