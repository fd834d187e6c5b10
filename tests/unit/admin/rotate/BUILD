load("//tests:defs.bzl", "torc_unit_test")

[
    torc_unit_test(
        name = name,
        srcs = [
            name + ".c",
            "//tests/unit/admin/cluster:fixture.h",
        ],
        deps = [
            "//admin/rotate",
            "//tests/lib:scratch",
            "//tests/unit/tls:craft",
        ],
    )
    for name in [
        "certificates_test",
        "folder_test",
        "rotation_test",
    ]
]
