load("//tests:defs.bzl", "torc_unit_test")

[
    torc_unit_test(
        name = name,
        srcs = [
            name + ".c",
            "fixture.h",
        ],
        deps = [
            "//admin/install/setup",
            "//tests/lib:scratch",
            "//tests/unit/router/tls:craft",
        ],
    )
    for name in [
        "amend_test",
        "data_test",
        "files_test",
        "guard_test",
        "host_test",
        "install_test",
        "keys_test",
        "lines_test",
        "machine_test",
        "planner_test",
        "run_test",
        "size_test",
        "trial_test",
        "wishes_test",
    ]
]
