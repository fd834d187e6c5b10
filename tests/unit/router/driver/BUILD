load("//tests:defs.bzl", "torc_unit_test")

package(default_visibility = ["//visibility:private"])

torc_unit_test(
    name = "announced_test",
    deps = ["//router/driver:announced"],
)

torc_unit_test(
    name = "config_test",
    deps = [
        "//lib/base:settings",
        "//router/driver:config",
    ],
)

torc_unit_test(
    name = "clients_test",
    deps = [
        "//lib/base:uv",
        "//router/driver:clients",
    ],
)

torc_unit_test(
    name = "host_test",
    deps = [
        "//lib/base:log",
        "//lib/base:settings",
        "//router/driver:config",
        "//router/driver:host",
    ],
)

torc_unit_test(
    name = "listener_test",
    deps = [
        "//lib/base:uv",
        "//router/driver:listener",
    ],
)

torc_unit_test(
    name = "known_nodes_test",
    deps = [
        "//router/driver:known_nodes",
        "//tests/lib:scratch",
        "//tests/unit/router:courier_world",
    ],
)

torc_unit_test(
    name = "events_test",
    deps = [
        "//router/driver:events",
        "//tests/lib:logged",
        "//tests/unit/router:courier_world",
    ],
)

[
    torc_unit_test(
        name = name,
        deps = [
            "//router/driver:handshakes",
            "//tests/lib:logged",
            "//tests/unit/router/tls:craft",
            "//tests/unit/router/tls:rig",
        ],
    )
    for name in [
        "certificate_test",
        "handshakes_test",
    ]
]

torc_unit_test(
    name = "stored_test",
    deps = [
        "//router/driver:stored",
        "//tests/unit/router:talk",
    ],
)

torc_unit_test(
    name = "unix_socket_test",
    deps = ["//router/driver:unix_socket"],
)
