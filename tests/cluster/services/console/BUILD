load("//tests/cluster:defs.bzl", "CLUSTER_BINARIES")

exports_files(
    ["browser.py"],
    visibility = ["//tests/cluster:__subpackages__"],
)

# Debian's Chromium drives the console of a real cluster.
sh_test(
    name = "browser_test",
    size = "medium",
    srcs = ["incident.py"],
    data = CLUSTER_BINARIES + [
        "browser.py",
        "large.js",
        "//tests/cluster/shard/by_hand:libnames.so",
        "//tests/cluster/shard/by_hand:processes.py",
    ],
    tags = ["process"],
)
