MODELS = [
    "//docs/models:confirm.pml",
    "//docs/models:install.pml",
    "//docs/models:joint.pml",
    "//docs/models:lease.pml",
    "//docs/models:log.pml",
    "//docs/models:points.pml",
    "//docs/models:recover_log.pml",
    "//docs/models:recover_moves.pml",
    "//docs/models:recover_nodes.pml",
    "//docs/models:recover_txns.pml",
    "//docs/models:rounds.pml",
    "//docs/models:rounds_cut.pml",
    "//docs/models:rounds_ends.pml",
    "//docs/models:rounds_recover.pml",
    "//docs/models:settled.pml",
    "//docs/models:stages.pml",
    "//docs/models:standby.pml",
    "//docs/models:switch.pml",
]

# Searches the models of docs/models completely, without and with planted bugs.
[sh_test(
    name = name,
    size = "large",
    srcs = ["models_test.sh"],
    args = [
        "$(location //docs/models:check.sh)",
        part,
    ],
    data = MODELS + ["//docs/models:check.sh"],
    # Each takes up to two minutes. The result can only change with a model.
    tags = [
        "harness",
        "long",
    ],
) for name, part in [
    ("models_test", "replication"),
    ("recovery_test", "recovery"),
    ("stages_test", "stages"),
    ("rounds_test", "rounds"),
    ("confirm_test", "confirm"),
    ("settled_test", "settled"),
    ("history_test", "history"),
    ("joint_bugs_test", "joint_bugs"),
    ("joint_long_test", "joint_long"),
]]

# The smallest searches of joint consensus, for CI.
sh_test(
    name = "joint_test",
    size = "medium",
    srcs = ["models_test.sh"],
    args = [
        "$(location //docs/models:check.sh)",
        "joint",
    ],
    data = [
        "//docs/models:check.sh",
        "//docs/models:joint.pml",
    ],
    tags = ["harness"],
)

sh_test(
    name = "names_test",
    size = "small",
    srcs = ["names_test.sh"],
    data = MODELS + [
        "//docs/models:README.md",
        "//paxos:sources",
        "//shard/move:sources",
        "//shard/node:sources",
        "//shard/snapshot:sources",
        "//shard/store/driver:sources",
        "//shard/store/state:sources",
        "//shard/txn:sources",
    ],
    tags = ["harness"],
)
