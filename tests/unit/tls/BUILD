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

[
    torc_unit_test(
        name = name,
        deps = [
            ":rig",
            "//tls:pem",
            "//tls:probe",
        ],
    )
    for name in [
        "context_test",
        "issue_test",
        "pem_test",
        "probe_test",
        "stream_test",
    ]
]
