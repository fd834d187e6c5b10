load("//tests:defs.bzl", "torc_purity_test", "torc_unit_test")

package(default_visibility = ["//visibility:private"])

[
    torc_unit_test(
        name = name,
        deps = [
            "//router/acl",
            "//tests/lib:counting",
        ],
    )
    for name in [
        "command_test",
        "file_test",
        "newer_test",
        "password_test",
        "user_test",
        "words_test",
    ]
]

torc_purity_test(
    name = "purity_test",
    core = "//router/acl",
)
