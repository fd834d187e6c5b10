load("@rules_cc//cc:defs.bzl", "cc_binary")
load("//tests/cluster:defs.bzl", "torc_python_test")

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
    torc_python_test(
        name = name,
        script = script,
        args = cases,
        data = [":put"],
        tags = tags,
    )
    for name, script, cases, tags in [
        ("refusals_test", "refusals.py", [], []),
        ("rollout_test", "rollout.py", ["keys_are_turned_on"], ["long"]),
        ("rotation_test", "rollout.py", ["the_cluster_key_is_rotated"], ["long"]),
        ("capture_test", "traffic.py", ["a_capture_shows_nothing_with_keys"], []),
        ("traffic_long_test", "traffic.py", [
            "a_capture_shows_data_without_keys",
            "a_damaged_node_is_rebuilt",
            "a_backup_is_restored",
        ], ["long"]),
        ("large_test", "large.py", [], ["exclusive", "long"]),
    ]
]
