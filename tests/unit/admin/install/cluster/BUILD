load("//tests:defs.bzl", "torc_unit_test")

exports_files(
    ["fixture.h"],
    visibility = [
        "//tests/unit/admin/configure/trust:__pkg__",
        "//tests/unit/admin/install/rotate:__pkg__",
    ],
)

torc_unit_test(
    name = "files_test",
    deps = ["//admin/install/cluster"],
)

torc_unit_test(
    name = "hosts_test",
    deps = ["//admin/install/cluster"],
)

torc_unit_test(
    name = "invite_test",
    deps = [
        "//admin/configure/access:admission",
        "//admin/install/cluster",
        "//router/tls:pem",
        "//tests/lib:scratch",
    ],
)

[
    torc_unit_test(
        name = name,
        srcs = [
            name + ".c",
            "fixture.h",
        ],
        deps = [
            "//admin/install/cluster",
            "//tests/lib:scratch",
            "//tests/unit/router/tls:craft",
        ],
    )
    for name in [
        "batch_test",
        "profile_test",
        "retired_test",
        "review_test",
    ]
]
