load("//tests/cluster:defs.bzl", "CLUSTER_BINARIES")

# The options that all programs have in common.
sh_test(
    name = "options_test",
    size = "small",
    srcs = ["usage_test.sh"],
    args = [
        "$(location //shard/driver:torc-shard)",
        "$(location //router/driver:torc-router)",
        "$(location //admin:torc-admin)",
    ],
    data = CLUSTER_BINARIES + ["//lib/base:version.h"],
    tags = ["process"],
)
