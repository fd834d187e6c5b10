load("//tests/cluster:defs.bzl", "CLUSTER_BINARIES")

# Transactions that commit in parts.
[
    sh_test(
        name = name,
        size = "large" if tags else "medium",
        srcs = [script],
        args = cases,
        data = CLUSTER_BINARIES + [
            "staged.py",
            "//tests/cluster/shard/by_hand:libnames.so",
            "//tests/cluster/shard/by_hand:processes.py",
            "//tests/cluster/shard/disk:libsmall_disk.so",
            "//tests/cluster/router/users:talk.py",
        ],
        tags = ["process"] + tags,
    )
    for name, script, cases, tags in [
        ("commands_test", "commands.py", ["basics"], []),
        ("commands_long_test", "commands.py", ["large", "contended"], ["long"]),
        ("interruptions_test", "interruptions.py", [], ["long"]),
    ]
]
