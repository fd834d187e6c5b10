load("//tests:defs.bzl", "torc_unit_test")

[
    torc_unit_test(
        name = name,
        srcs = [
            name + ".c",
            "fixture.h",
        ],
        deps = [
            "//admin/setup",
            "//tests/lib:scratch",
        ],
    )
    for name in [
        "data_test",
        "files_test",
        "host_test",
        "install_test",
        "machine_test",
        "run_test",
        "wishes_test",
    ]
]
