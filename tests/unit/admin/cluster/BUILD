load("//tests:defs.bzl", "torc_unit_test")

exports_files(
    ["fixture.h"],
    visibility = ["//tests/unit/admin/rotate:__pkg__"],
)

torc_unit_test(
    name = "files_test",
    deps = ["//admin/cluster"],
)

torc_unit_test(
    name = "hosts_test",
    deps = ["//admin/cluster"],
)

torc_unit_test(
    name = "invite_test",
    deps = [
        "//admin/access:admission",
        "//admin/cluster",
        "//tests/lib:scratch",
        "//tls:pem",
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
            "//admin/cluster",
            "//tests/lib:scratch",
            "//tests/unit/tls:craft",
        ],
    )
    for name in [
        "batch_test",
        "profile_test",
        "review_test",
    ]
]
