load("//tests:defs.bzl", "torc_unit_test")

[
    torc_unit_test(
        name = name,
        deps = [
            "//admin/install/init",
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
        deps = ["//admin/install/init"],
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
        "//admin/install/init",
        "//lib/base:log",
        "//lib/base:settings",
        "//shard/driver:config",
        "//shard/driver:format",
        "//shard/driver:host",
        "//shard/store/driver:directory",
        "//tests/lib:scratch",
    ],
)
