load("@rules_cc//cc:defs.bzl", "cc_library")
load("//tests:mutants.bzl", "mutants_library")
load(":scenarios.bzl", "SCENARIOS", "UNCAUGHT")

package(default_visibility = ["//tests:__subpackages__"])

# The functions that paxos.c wraps (wrap.h). A name that is missing here fails the link.
WRAPPED_IN_PAXOS = [
    "paxos_on_accepted",
    "raft_on_append",
    "replica_lease_renew",
    "replica_members_update",
    "replica_quorum_reached",
    "replica_quorum_value",
    "replica_read",
    "replica_send_after",
    "replica_step",
]

# The functions that the other files wrap.
WRAPPED_ELSEWHERE = [
    "collection_call_run",
    "libtorc_reply_of",
    "move_entry_read",
    "move_mover_turn",
    "move_vnode_answer",
    "move_vnode_seal",
    "replica_delayed",
    "replica_repeat_at",
    "router_attempt_advance",
    "router_courier_new",
    "router_group_welcome",
    "router_health_failures",
    "router_health_serves_nothing",
    "router_lane_add",
    "router_request_list_append",
    "router_request_list_remove",
    "router_predictor_ends_run",
    "router_statements_take",
    "router_sweep_open",
    "router_waiter_parks",
    "router_workspace_run",
    "service_claim_write",
    "service_gate_takes",
    "shard_clocks_heard",
    "shard_draft_resize",
    "shard_expiry_clock",
    "shard_group_read",
    "shard_index_put",
    "shard_link_carries",
    "shard_machine_apply",
    "shard_prepared_finish",
    "shard_records_add",
    "shard_records_find",
    "shard_replies_add",
    "shard_replies_add_status",
    "shard_reservations_queued",
    "shard_row_put_head",
    "shard_run_get",
    "shard_slowness_compare",
    "shard_stages_open",
    "shard_vnode_scan_try",
    "shard_vnode_written",
    "store_iterator_next",
    "txn_coordinator_delayed",
    "txn_participant_stage",
    "value_op_expiry",
    "value_patch",
    "value_put_run",
    "wire_confirmation_supports",
    "wire_paths_take_echo",
]

# For the simulator's test build (tests/mutants.bzl).
cc_library(
    name = "planted",
    testonly = True,
    srcs = [
        "confirm.c",
        "courier.c",
        "links.c",
        "move.c",
        "partial.c",
        "paxos.c",
        "shard.c",
        "switch.c",
        "transaction.c",
        "value.c",
        "wrap.h",
    ],
    linkopts = ["-Wl,--wrap=" + name for name in WRAPPED_IN_PAXOS + WRAPPED_ELSEWHERE],
    linkstatic = True,
    tags = ["manual"],
    deps = [
        "//lib/base",
        "//lib/collection",
        "//shard/move",
        "//paxos",
        "//router/courier",
        "//router/libtorc:client",
        "//router/transaction",
        "//shard/group",
        "//shard/leader",
        "//shard/machine",
        "//shard/node/core",
        "//shard/node",
        "//shard/txn",
        "//lib/value",
        "//lib/wire:op",
    ],
    alwayslink = True,
)

# Consensus alone with all its planted bugs, for unit tests and the harness.
cc_library(
    name = "paxos",
    testonly = True,
    srcs = [
        "paxos.c",
        "switch.c",
        "wrap.h",
    ],
    linkopts = ["-Wl,--wrap=" + name for name in WRAPPED_IN_PAXOS],
    linkstatic = True,
    deps = ["//paxos:paxos_mutants"],
    alwayslink = True,
)

cc_library(
    name = "wrap",
    testonly = True,
    hdrs = ["wrap.h"],
)

# All cores with their planted bugs, from the objects that the simulator's test build has anyway.
mutants_library(
    name = "cores",
    testonly = True,
    # Lua's archive fits into no shared object. A test that runs scripts has both in its program.
    without = ["router/script"],
    deps = [
        ":planted",
        "//admin/change/recover:run",
        "//admin/services/standby:loader",
        "//router",
        "//shard/node",
        "//shard/store/log",
    ],
)

genrule(
    name = "scenarios",
    outs = ["scenarios.json"],
    cmd = "cat >$@ <<'END'\n%s\nEND" % json.encode({
        "scenarios": SCENARIOS,
        "uncaught": UNCAUGHT,
    }).replace("$", "$$"),
)

sh_test(
    name = "scenarios_test",
    size = "medium",
    srcs = ["scenarios_test.py"],
    args = [
        "$(location :scenarios)",
        "$(location :cores)",
        "$(location //tests/sim:mutants)",
    ],
    data = [
        ":cores",
        ":scenarios",
        "//tests/sim:mutants",
    ] + ["//tests/unit/" + target for target in SCENARIOS],
    tags = ["harness"],
)
