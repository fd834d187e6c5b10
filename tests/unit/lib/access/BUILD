load("//tests:defs.bzl", "torc_purity_test", "torc_unit_test")

package(default_visibility = ["//visibility:private"])

[
    torc_unit_test(
        name = name,
        deps = [
            "//lib/access",
            "//tests/lib:counting",
        ],
    )
    for name in [
        "change_test",
        "codec_test",
        "record_test",
        "roles_test",
    ]
]

torc_purity_test(
    name = "access_purity_test",
    core = "//lib/access",
)
