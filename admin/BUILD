load("@rules_cc//cc:defs.bzl", "cc_binary")

cc_binary(
    name = "torc-admin",
    srcs = ["main.c"],
    visibility = ["//visibility:public"],
    deps = [
        "//admin/access",
        "//admin/backup",
        "//admin/cli",
        "//admin/client",
        "//admin/cluster",
        "//admin/console",
        "//admin/hot",
        "//admin/init",
        "//admin/nodes",
        "//admin/rebalance",
        "//admin/recover",
        "//admin/redis",
        "//admin/rehearse",
        "//admin/settings",
        "//admin/shards",
        "//admin/status",
        "//admin/txn",
        "//admin/user",
        "//admin/verify",
        "//base:commit",
        "//base:program",
        "//devcluster",
    ],
)

cc_binary(
    name = "torc-setup",
    srcs = ["//admin/setup:main.c"],
    visibility = ["//visibility:public"],
    deps = [
        "//admin/cli",
        "//admin/setup",
        "//base:commit",
        "//base:program",
    ],
)
