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
        "//base",
        "//tests/lib:scratch",
        "//tls",
        "//tls:issue",
        "//tls:openssl",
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
        "//base",
        "//tls",
        "//tls:openssl",
        "//tls:pem",
    ],
)

[
    torc_unit_test(
        name = name,
        deps = [
            ":craft",
            ":rig",
            "//tls:pem",
            "//tls:probe",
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
        "//tests/lib:scratch",
        "//tls:facts",
    ],
)

torc_unit_test(
    name = "client_test",
    deps = [
        ":rig",
        "//tls:client",
    ],
)
