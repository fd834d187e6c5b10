load("@rules_cc//cc:defs.bzl", "cc_binary")
load("//tests:defs.bzl", "torc_program_test")
load("//tests/cluster:defs.bzl", "torc_python_test")

# Alone it checks memory and a directory. The tests below run it against SeaweedFS and the mock of S3.
torc_program_test(
    name = "contract_test",
    size = "small",
    tags = [
        "slow",
        "unit",
    ],
    deps = [
        "//admin/data/objects",
        "//admin/data/objects:open",
        "//admin/data/objects:s3",
        "//lib/base:thread",
        "//tests/lib:memory_objects",
        "//tests/lib:scratch",
    ],
)

cc_binary(
    name = "calls",
    testonly = True,
    srcs = ["calls.c"],
    deps = ["//admin/data/objects:s3"],
)

[
    torc_python_test(
        name = name + "_test",
        script = name + ".py",
        data = [
            ":calls",
            ":contract_test",
        ],
    )
    for name in [
        "credentials",
        "faults",
    ]
]

[
    torc_python_test(
        name = name,
        script = "backups.py",
        args = [case],
        data = [":contract_test"],
        tags = tags,
    )
    for name, case, tags in [
        ("backups_test", "failing_server", []),
        ("seaweed_test", "real_server", ["long"]),
        ("slow_test", "slow_server", ["long"]),
    ]
]
