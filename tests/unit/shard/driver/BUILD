load("//tests:defs.bzl", "torc_unit_test")

package(default_visibility = ["//visibility:private"])

torc_unit_test(
    name = "config_test",
    deps = [
        "//lib/base:settings",
        "//shard/driver:config",
    ],
)

torc_unit_test(
    name = "format_test",
    deps = [
        "//shard/driver:format",
        "//tests/lib:scratch",
    ],
)

torc_unit_test(
    name = "busy_beacons_test",
    deps = [
        "//lib/base:system",
        "//shard/driver:busy_beacons",
    ],
)

torc_unit_test(
    name = "read_probe_test",
    deps = [
        "//shard/driver:read_probe",
        "//tests/lib:scratch",
    ],
)

torc_unit_test(
    name = "refusal_test",
    deps = [
        "//shard/driver:format",
        "//shard/driver:refusal",
        "//tests/lib:scratch",
    ],
)

torc_unit_test(
    name = "renewal_test",
    deps = [
        "//shard/driver:config",
        "//shard/driver:format",
        "//shard/driver:refusal",
        "//shard/driver:renewal",
        "//shard/store/driver:renewal",
        "//tests/lib:scratch",
    ],
)

torc_unit_test(
    name = "storage_test",
    deps = [
        "//lib/base:log",
        "//shard/driver:format",
        "//shard/driver:storage",
        "//shard/store/log:superblock",
        "//tests/lib:scratch",
    ],
)

torc_unit_test(
    name = "disk_test",
    deps = [
        "//lib/base:log",
        "//shard/driver:disk",
        "//tests/lib:counting",
        "//tests/sim/store:sim_device",
    ],
)

torc_unit_test(
    name = "host_test",
    size = "medium",
    data = ["//shard/driver:torc-shard"],
    deps = [
        "//lib/base:log",
        "//lib/base:settings",
        "//lib/net:call",
        "//shard/driver:config",
        "//shard/driver:format",
        "//shard/driver:host",
        "//tests/lib:scratch",
        "//tests/lib:simple_map",
        "//tests/unit/lib/net:endpoint",
    ],
)

torc_unit_test(
    name = "processors_test",
    deps = ["//shard/driver:processors"],
)

[
    torc_unit_test(
        name = name,
        deps = [
            "//shard/driver:events",
            "//tests/lib:logged",
            "//tests/lib:simple_map",
            "//tests/lib:trio_map",
        ],
    )
    for name in [
        "events_test",
        "map_events_test",
    ]
]

[
    torc_unit_test(
        name = name,
        deps = [
            "//lib/access",
            "//shard/driver:host",
            "//shard/store/driver:note",
            "//tests/lib:logged",
            "//tests/lib:scratch",
        ],
    )
    for name in [
        "access_file_test",
        "audit_test",
        "lineage_files_test",
        "older_copy_test",
        "recovery_file_test",
    ]
]

torc_unit_test(
    name = "identity_test",
    deps = [
        "//shard/driver:identity",
        "//tests/lib:scratch",
    ],
)

torc_unit_test(
    name = "stored_test",
    deps = [
        "//shard/driver:stored",
        "//tests/lib:scratch",
    ],
)
