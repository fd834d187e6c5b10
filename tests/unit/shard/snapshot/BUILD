load("//tests:defs.bzl", "torc_purity_test", "torc_unit_test")

[
    torc_unit_test(
        name = name,
        srcs = [
            "fixture.h",
            name + ".c",
        ],
        deps = [
            "//shard/snapshot",
            "//tests/lib:counting",
            "//tests/sim/store:sim_kv",
        ],
    )
    for name in [
        "audit_test",
        "install_test",
        "range_test",
        "rows_test",
        "sender_test",
        "start_test",
    ]
]

torc_purity_test(
    name = "purity_test",
    core = "//shard/snapshot",
)
