load("//tests:defs.bzl", "torc_purity_test", "torc_unit_test")

package(default_visibility = ["//visibility:private"])

torc_unit_test(
    name = "entry_test",
    deps = ["//shard/move"],
)

[
    torc_unit_test(
        name = name,
        srcs = [name + ".c"] + (["mover_world.h"] if name == "mover_test" else []),
        deps = [
            "//shard/move",
            "//shard/move:pace",
            "//tests/lib:counting",
            "//tests/lib:slowdown",
        ],
    )
    for name in [
        "changes_test",
        "mover_speed_test",
        "mover_test",
        "pace_test",
    ]
]

torc_unit_test(
    name = "outage_test",
    deps = ["//shard/move"],
)

torc_unit_test(
    name = "tally_test",
    deps = ["//shard/move"],
)

torc_unit_test(
    name = "vnode_test",
    deps = ["//shard/move"],
)

torc_purity_test(
    name = "move_purity_test",
    core = "//shard/move",
)
