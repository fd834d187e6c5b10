load("//tests:defs.bzl", "torc_program_test", "torc_purity_test", "torc_unit_test")

package(default_visibility = ["//visibility:private"])

sh_test(
    name = "header_test",
    size = "small",
    srcs = ["header_test.sh"],
    args = [
        "$(CC)",
        "$(location //router:torc.h)",
    ],
    data = ["//router:torc.h"],
    tags = ["unit"],
    toolchains = ["@bazel_tools//tools/cpp:current_cc_toolchain"],
)

[
    torc_unit_test(
        name = name,
        deps = [
            "//lib/wire:body",
            "//lib/wire:envelope",
            "//lib/wire:op",
            "//lib/wire:proto",
            "//ring",
            "//router/libtorc:client",
            "//tests/lib:counting",
            "//tests/lib:simple_map",
        ],
    )
    for name in [
        "call_test",
        "client_test",
        "events_test",
        "queue_test",
        "reply_test",
        "request_test",
    ]
]

[
    torc_unit_test(
        name = name,
        deps = [
            "//lib/wire:body",
            "//lib/wire:replies",
            "//router/command",
            "//router/dispatch",
            "//router/libtorc:client",
            "//router/libtorc:commands",
            "//tests/lib:counting",
            "//tests/lib:simple_map",
        ],
    )
    for name in [
        "commands_test",
        "engine_test",
        "value_test",
    ]
]

torc_unit_test(
    name = "reports_test",
    deps = [
        "//router/libtorc:client",
        "//tests/unit/router:courier_rig",
    ],
)

torc_unit_test(
    name = "statuses_test",
    deps = [
        "//router/libtorc:commands",
        "//tests/unit/router:with_shard",
    ],
)

torc_purity_test(
    name = "client_purity_test",
    core = "//router/libtorc:client",
    parts = ["//router/libtorc:commands"],
)

torc_program_test(
    name = "abi_test",
    size = "small",
    tags = ["unit"],
    deps = ["//router:torc_h"],
)

# "purity" tests run only in the plain build. A sanitizer would add symbols, and programs would need
# its library.
sh_test(
    name = "symbols_test",
    size = "small",
    srcs = ["symbols_test.sh"],
    args = [
        "$(location //router:torc.h)",
        "$(location //router/libtorc:libtorc.map)",
        "$(location //router/libtorc:libtorc.so.0)",
        "$(location //router/libtorc:libtorc.a)",
        "$(locations //docs:man)",
    ],
    data = [
        "//docs:man",
        "//router:torc.h",
        "//router/libtorc:libtorc.a",
        "//router/libtorc:libtorc.map",
        "//router/libtorc:libtorc.so.0",
    ],
    tags = ["purity"],
)

sh_test(
    name = "released_test",
    size = "small",
    srcs = ["released_test.sh"],
    args = [
        "$(location released_symbols.txt)",
        "$(location //router/libtorc:libtorc.so.0)",
    ],
    data = [
        "released_symbols.txt",
        "//router/libtorc:libtorc.so.0",
    ],
    tags = ["purity"],
)

sh_test(
    name = "install_test",
    size = "medium",
    srcs = ["install_test.sh"],
    data = [
        "//docs:man",
        "//lib/base:version.h",
        "//router:torc.h",
        "//router/libtorc:install.sh",
        "//router/libtorc:libtorc.a",
        "//router/libtorc:libtorc.so.0",
        "//router/libtorc:torc.pc.in",
        "//router/libtorc/examples:sources",
    ],
    tags = ["purity"],
)

sh_test(
    name = "pages_test",
    size = "small",
    srcs = ["pages_test.sh"],
    args = ["$(locations //docs:man)"],
    data = ["//docs:man"],
    tags = ["unit"],
)
