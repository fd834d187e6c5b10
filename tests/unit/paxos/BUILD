load("@rules_cc//cc:defs.bzl", "cc_library")
load("//tests:defs.bzl", "torc_purity_test", "torc_unit_test")

package(default_visibility = ["//visibility:private"])

cc_library(
    name = "rig",
    testonly = True,
    srcs = ["rig.c"],
    hdrs = ["rig.h"],
    deps = [
        "//paxos",
        "//tests/lib:counting",
    ],
)

# The same rig over the paxos library whose rules can be switched off.
cc_library(
    name = "rig_mutants",
    testonly = True,
    srcs = ["rig.c"],
    hdrs = [
        "rig.h",
        "rule.h",
    ],
    deps = [
        "//lib/base:criterion",
        "//tests/lib:counting",
        "//tests/sim/planted:paxos",
    ],
)

cc_library(
    name = "raft_rig",
    testonly = True,
    srcs = ["raft/raft_rig.c"],
    hdrs = ["raft/raft_rig.h"],
    deps = [":rig_mutants"],
)

[
    torc_unit_test(
        name = name,
        deps = [rig],
    )
    for rig, names in {
        ":rig": [
            "consensus_test",
            "members_test",
            "multipaxos/acceptor_test",
            "multipaxos/change_test",
            "multipaxos/leader_test",
            "multipaxos/learner_test",
            "multipaxos/receive_test",
            "protocols_test",
        ],
        ":rig_mutants": [
            "multipaxos/paxos_test",
            "shared/delay_test",
            "shared/election_test",
            "shared/rules_test",
            "shared/slow_syncs_test",
            "shared/swap_test",
        ],
        ":raft_rig": [
            "raft/extensions_test",
            "raft/raft_test",
            "raft/replication_test",
        ],
    }.items()
    for name in names
]

torc_unit_test(
    name = "shared/quorum_test",
    deps = ["//paxos"],
)

torc_unit_test(
    name = "shared/window_test",
    deps = [
        "//paxos",
        "//tests/lib:counting",
    ],
)

torc_purity_test(
    name = "paxos_purity_test",
    core = "//paxos",
)

sh_test(
    name = "neutral_test",
    size = "small",
    srcs = ["neutral_test.sh"],
    args = ["paxos/consensus.h"],
    data = [
        "//lib/base:generation.h",
        "//paxos:consensus.h",
        "//paxos:members.h",
    ],
    tags = ["unit"],
)
