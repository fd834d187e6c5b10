load("@rules_cc//cc:defs.bzl", "cc_binary")
load("//tests/cluster:defs.bzl", "torc_python_test")

cc_binary(
    name = "old_init",
    testonly = True,
    srcs = ["old_init.c"],
    deps = [
        "//admin/cli",
        "//admin/client",
        "//admin/install/init",
        "//lib/base",
    ],
)

[
    torc_python_test(
        name = name + "_test",
        script = name + ".py",
        data = data,
    )
    for name, data in [
        ("endpoint", ["//docs:reference/metrics.md"]),
        ("copies", [":old_init", "//tests/cluster/shard/holes:lose_keys"]),
        ("rules", ["//docs:reference/alerts.md"]),
        ("alerts", ["//packaging:dashboard.json"]),
    ]
]
