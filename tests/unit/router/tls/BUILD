load("@rules_cc//cc:defs.bzl", "cc_library")
load("//tests:defs.bzl", "torc_unit_test")

# Certificates in a directory, and OpenSSL's client.
cc_library(
    name = "rig",
    testonly = True,
    srcs = ["rig.c"],
    hdrs = ["rig.h"],
    visibility = ["//tests:__subpackages__"],
    deps = [
        "//lib/base",
        "//router/tls",
        "//router/tls:issue",
        "//router/tls:openssl",
        "//tests/lib:scratch",
    ],
)

# Certificates of other CAs, also wrong ones.
cc_library(
    name = "craft",
    testonly = True,
    srcs = ["craft.c"],
    hdrs = ["craft.h"],
    visibility = ["//tests:__subpackages__"],
    deps = [
        "//lib/base",
        "//router/tls",
        "//router/tls:openssl",
        "//router/tls:pem",
    ],
)

[
    torc_unit_test(
        name = name,
        deps = [
            ":craft",
            ":rig",
            "//router/tls:pem",
            "//router/tls:probe",
        ],
    )
    for name in [
        "context_test",
        "inspect_test",
        "issue_test",
        "pem_test",
        "probe_test",
        "stream_test",
    ]
]

torc_unit_test(
    name = "facts_test",
    deps = [
        ":craft",
        "//router/tls:facts",
        "//tests/lib:scratch",
    ],
)

torc_unit_test(
    name = "client_test",
    deps = [
        ":rig",
        "//router/tls:client",
    ],
)
