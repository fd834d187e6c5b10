load("//tests:defs.bzl", "torc_unit_test")

[
    torc_unit_test(
        name = name,
        deps = [
            "//admin/devcluster/data",
            "//tests/lib:scratch",
        ],
    )
    for name in [
        "dataset_test",
        "digest_test",
    ]
]

[
    torc_unit_test(
        name = name,
        deps = ["//admin/devcluster/data"],
    )
    for name in [
        "encoding_test",
        "load_test",
        "tsv_test",
    ]
]
