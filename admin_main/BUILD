load("@rules_cc//cc:defs.bzl", "cc_library")

# The main function of torc-admin. Its table joins the commands of admin/ with those of devcluster/, which
# uses admin/. So it stands above both.
cc_library(
    name = "admin_main",
    srcs = ["main.c"],
    visibility = ["//admin:__pkg__"],
    deps = [
        "//admin/access",
        "//admin/backup",
        "//admin/balance",
        "//admin/cli",
        "//admin/client",
        "//admin/cluster",
        "//admin/config",
        "//admin/console",
        "//admin/grow",
        "//admin/hot",
        "//admin/init",
        "//admin/nodes",
        "//admin/rebalance",
        "//admin/recover",
        "//admin/redis",
        "//admin/rehearse",
        "//admin/report",
        "//admin/rotate",
        "//admin/routers",
        "//admin/settings",
        "//admin/shards",
        "//admin/status",
        "//admin/stop",
        "//admin/txn",
        "//admin/user",
        "//admin/verify",
        "//base:program",
        "//devcluster",
    ],
)
