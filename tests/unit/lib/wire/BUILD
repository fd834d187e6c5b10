package(default_visibility = ["//visibility:private"])
load("//tests:defs.bzl", "torc_purity_test", "torc_unit_test")

torc_unit_test(
    name = "envelope_test",
    data = ["//tests/golden/wire:envelope_1.txt"],
    deps = ["//lib/wire:envelope"],
)

torc_unit_test(
    name = "routers_test",
    deps = ["//lib/wire:routers"],
)

torc_unit_test(
    name = "changes_test",
    deps = ["//lib/wire:op"],
)

torc_unit_test(
    name = "indexes_test",
    deps = ["//lib/wire:op"],
)

torc_unit_test(
    name = "dedup_test",
    deps = ["//lib/wire:envelope"],
)

torc_unit_test(
    name = "body_test",
    deps = [
        "//lib/wire:body",
        "//tests/lib:counting",
    ],
)

torc_unit_test(
    name = "bundle_test",
    deps = ["//lib/wire:body"],
)

torc_unit_test(
    name = "confirm_test",
    deps = ["//lib/wire:op"],
)

torc_unit_test(
    name = "waits_test",
    deps = ["//lib/wire:op"],
)

torc_unit_test(
    name = "round_test",
    deps = ["//tests/lib:round_steps"],
)

torc_unit_test(
    name = "skim_test",
    deps = ["//lib/wire:skim"],
)

torc_purity_test(
    name = "skim_purity_test",
    core = "//lib/wire:skim",
)

torc_purity_test(
    name = "replies_purity_test",
    core = "//lib/wire:replies",
)

torc_purity_test(
    name = "envelope_purity_test",
    core = "//lib/wire:envelope",
)

torc_purity_test(
    name = "body_purity_test",
    core = "//lib/wire:body",
)

torc_purity_test(
    name = "proto_purity_test",
    core = "//lib/wire:proto",
)

torc_unit_test(
    name = "cover_test",
    deps = ["//lib/wire:op"],
)

torc_unit_test(
    name = "op_test",
    deps = ["//lib/wire:op"],
)

torc_purity_test(
    name = "op_purity_test",
    core = "//lib/wire:op",
)

torc_unit_test(
    name = "relay_test",
    deps = ["//lib/wire:relay"],
)

torc_purity_test(
    name = "relay_purity_test",
    core = "//lib/wire:relay",
)

[
    torc_unit_test(
        name = name,
        deps = [
            "//lib/wire:topics",
            "//tests/lib:counting",
        ],
    )
    for name in [
        "topic_sync_test",
        "topics_test",
    ]
]

[
    torc_unit_test(
        name = name,
        deps = [
            "//lib/wire:publisher",
            "//tests/lib:counting",
        ],
    )
    for name in [
        "keyspace_test",
        "publisher_test",
    ]
]

torc_purity_test(
    name = "publisher_purity_test",
    core = "//lib/wire:publisher",
)

torc_purity_test(
    name = "topics_purity_test",
    core = "//lib/wire:topics",
)

torc_unit_test(
    name = "forward_test",
    deps = ["//lib/wire:body"],
)

torc_unit_test(
    name = "paths_test",
    deps = ["//lib/wire:body"],
)

torc_unit_test(
    name = "host_lists_test",
    deps = [
        "//lib/wire:routers",
        "//tests/lib:counting",
    ],
)

torc_unit_test(
    name = "replies_test",
    deps = ["//lib/wire:replies"],
)

torc_unit_test(
    name = "troubles_test",
    deps = ["//lib/wire:troubles"],
)
