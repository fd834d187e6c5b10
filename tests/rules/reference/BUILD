load("@rules_cc//cc:defs.bzl", "cc_binary")

# The manual's pages of settings, counters, log events, metrics and problems come from the lists in the code.

cc_binary(
    name = "reference",
    testonly = True,
    srcs = ["reference.c"],
    deps = [
        "//admin/cli",
        "//admin/inspect/status",
        "//lib/base",
        "//lib/base:events",
        "//lib/monitor",
        "//lib/net",
        "//lib/wire:status_counters",
        "//paxos:interface",
        "//router/command",
        "//router/driver:config",
        "//shard/driver:config",
        "//shard/machine",
        "//shard/move",
        "//shard/node",
        "//shard/store/log",
        "//shard/store/state:cache",
        "//shard/txn",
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
        "//docs:reference/counters.md",
        "//docs:reference/events.md",
        "//docs:reference/metrics.md",
        "//docs:reference/problems.md",
        "//docs:reference/settings.md",
    ],
    tags = [
        "slow",  # With sanitizers, nearly the whole product would be compiled again.
        "unit",
    ],
)
