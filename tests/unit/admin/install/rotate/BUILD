load("//tests:defs.bzl", "torc_unit_test")

[
    torc_unit_test(
        name = name,
        srcs = [
            name + ".c",
            "//tests/unit/admin/install/cluster:fixture.h",
        ],
        deps = [
            "//admin/install/rotate",
            "//tests/lib:scratch",
            "//tests/unit/router/tls:craft",
        ],
    )
    for name in [
        "callers_test",
        "certificates_test",
        "folder_test",
        "rotation_test",
    ]
]
