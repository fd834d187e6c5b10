load("@rules_cc//cc:defs.bzl", "cc_binary")

package(default_visibility = ["//visibility:private"])

# tests/cluster/router/libtorc/libtorc_test runs them.
[
    cc_binary(
        name = source[:-2],
        srcs = [
            "example.h",
            source,
        ],
        copts = ["-Irouter/libtorc/examples"],
        visibility = ["//tests:__subpackages__"],
        deps = [
            "//router:installed_h",
            "//router/libtorc/driver:torc",
        ],
    )
    for source in [
        "bank.c",
        "conditions.c",
        "poll.c",
        "put_get.c",
        "scan.c",
        "transaction.c",
    ]
]

# With the library that is installed, which has no Lua.
cc_binary(
    name = "jobs",
    srcs = [
        "example.h",
        "jobs.c",
    ],
    copts = ["-Irouter/libtorc/examples"],
    visibility = ["//tests:__subpackages__"],
    deps = [
        "//router:installed_h",
        "//router/libtorc:whole",
    ],
)

filegroup(
    name = "sources",
    srcs = glob([
        "*.c",
        "*.h",
    ]),
    visibility = ["//tests:__subpackages__"],
)
