load("//tests:defs.bzl", "torc_unit_test")

# tests/cluster/objects/contract_test.c checks what all stores share.
torc_unit_test(
    name = "directory_test",
    deps = [
        "//admin/objects",
        "//tests/lib:scratch",
    ],
)

[
    torc_unit_test(
        name = "s3/%s_test" % name,
        deps = [
            "//admin/objects/s3",
            "//tests/lib:scratch",
        ],
    )
    for name in [
        "address",
        "answer",
        "profile",
    ]
]
