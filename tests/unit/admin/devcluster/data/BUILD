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

torc_unit_test(
    name = "load_test",
    deps = ["//admin/devcluster/data"],
)
