load("//tests:defs.bzl", "torc_unit_test")

torc_unit_test(
    name = "ping_test",
    deps = ["//admin/devcluster"],
)

[
    torc_unit_test(
        name = name,
        deps = [
            "//admin/devcluster",
            "//tests/lib:scratch",
        ],
    )
    for name in [
        "http_port_test",
        "run_file_test",
        "secure_test",
        "start_test",
        "supervisor_test",
    ]
]
