package(default_visibility = ["//visibility:private"])

exports_files(
    [
        "README.md",
        "check.sh",
        "confirm.pml",
        "install.pml",
        "joint.pml",
        "lease.pml",
        "log.pml",
        "points.pml",
        "recover_log.pml",
        "recover_moves.pml",
        "recover_nodes.pml",
        "recover_txns.pml",
        "rounds.pml",
        "rounds_cut.pml",
        "rounds_ends.pml",
        "rounds_recover.pml",
        "settled.pml",
        "stages.pml",
        "standby.pml",
        "switch.pml",
    ],
    visibility = ["//tests/sim/models:__pkg__"],
)
