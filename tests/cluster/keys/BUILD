load("@rules_cc//cc:defs.bzl", "cc_binary")
load(":defs.bzl", "KEYED_DATA")

exports_files(
    ["keyed.py"],
    visibility = ["//tests:__subpackages__"],
)

cc_binary(
    name = "put",
    testonly = True,
    srcs = ["put.c"],
    visibility = ["//tests:__subpackages__"],
    deps = [
        "//router:torc_h",
        "//router/libtorc/driver:torc",
    ],
)

[
    sh_test(
        name = name,
        size = "medium",
        srcs = [script],
        args = cases,
        data = KEYED_DATA + [":put"],
        tags = [
            "exclusive",
            "process",
        ] + tags,
    )
    for name, script, cases, tags in [
        ("refusals_test", "refusals.py", [], []),
    ]
]
