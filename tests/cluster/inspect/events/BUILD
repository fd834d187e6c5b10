load("@rules_cc//cc:defs.bzl", "cc_binary")
load("//tests/cluster:defs.bzl", "CLUSTER_BINARIES")

exports_files(
    ["faults.py"],
    visibility = ["//tests/cluster:__subpackages__"],
)

# A library for LD_PRELOAD that lets system calls fail.
cc_binary(
    name = "libfailing_calls.so",
    testonly = True,
    srcs = ["failing_calls.c"],
    linkshared = True,
    visibility = ["//tests/cluster:__subpackages__"],
)

# Faults for those events and problems that no test of another subject meets.
[
    sh_test(
        name = name + "_test",
        size = "medium",
        srcs = [name + ".py"],
        data = CLUSTER_BINARIES + [
            "faults.py",
            ":libfailing_calls.so",
            "//tests/cluster/shard/by_hand:libnames.so",
            "//tests/cluster/shard/by_hand:processes.py",
            "//tests/cluster/shard/clocks:libwrong_clock.so",
            "//tests/cluster/shard/disk:libsmall_disk.so",
        ],
        tags = ["process"],
    )
    for name in [
        "disks",
        "members",
        "older_copy",
        "process",
    ]
]
