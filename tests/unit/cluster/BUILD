load("//tests:defs.bzl", "torc_purity_test", "torc_unit_test")

package(default_visibility = ["//visibility:private"])

[
    torc_unit_test(
        name = name,
        deps = [
            "//cluster",
            "//tests/lib:counting",
            "//tests/lib:simple_map",
        ],
    )
    for name in [
        "addresses_test",
        "change_test",
        "codec_test",
        "leaders_test",
        "map_test",
        "nodes_test",
        "repair_test",
        "settings_test",
    ]
]

[
    torc_purity_test(
        name = core + "_purity_test",
        core = "//cluster:" + core,
    )
    for core in [
        "cluster",
        "map",
    ]
]
