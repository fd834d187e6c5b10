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
    hdrs = ["rig.h"],
    deps = [
        "//paxos:paxos_mutants",
        "//tests/lib:counting",
    ],
)

[
    torc_unit_test(
        name = name,
        deps = [":rig"],
    )
    for name in [
        "acceptor_test",
        "change_test",
        "consensus_test",
        "leader_test",
        "learner_test",
        "members_test",
        "protocols_test",
        "receive_test",
    ]
]

torc_unit_test(
    name = "quorum_test",
    deps = ["//paxos"],
)

torc_unit_test(
    name = "paxos_test",
    deps = [":rig_mutants"],
)

torc_unit_test(
    name = "window_test",
    deps = [
        "//paxos",
        "//tests/lib:counting",
    ],
)

torc_purity_test(
    name = "paxos_purity_test",
    core = "//paxos",
)
