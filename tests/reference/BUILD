load("@rules_cc//cc:defs.bzl", "cc_binary")

# The manual's pages of settings, counters, log events, metrics and problems come from the lists in the code.

cc_binary(
    name = "reference",
    testonly = True,
    srcs = ["reference.c"],
    deps = [
        "//admin/cli",
        "//admin/status",
        "//base",
        "//base:events",
        "//monitor",
        "//move",
        "//net",
        "//paxos:interface",
        "//router/command",
        "//router/driver:config",
        "//shard/driver:config",
        "//shard/machine",
        "//shard/node",
        "//store/log",
        "//store/state:cache",
        "//txn",
        "//wire:status_counters",
    ],
)

sh_binary(
    name = "write",
    testonly = True,
    srcs = ["write.sh"],
    args = ["$(location :reference)"],
    data = [":reference"],
)

sh_test(
    name = "fresh_test",
    size = "small",
    srcs = ["fresh_test.sh"],
    args = ["$(location :reference)"],
    data = [
        ":reference",
        "//docs:run/counters.md",
        "//docs:run/events.md",
        "//docs:run/metrics.md",
        "//docs:run/problems.md",
        "//docs:run/settings.md",
    ],
    tags = ["unit"],
)
