load("@rules_cc//cc:defs.bzl", "cc_library")

package(default_visibility = ["//tests:__subpackages__"])

# The functions that paxos.c wraps (wrap.h). A name that is missing here fails the link.
WRAPPED_IN_PAXOS = [
    "paxos_on_accepted",
    "raft_on_append",
    "replica_lease_renew",
    "replica_members_update",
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
    "router_request_list_append",
    "router_request_list_remove",
    "router_predictor_ends_run",
    "router_statements_take",
    "router_sweep_open",
    "router_waiter_parks",
    "router_workspace_run",
    "service_claim_write",
    "shard_clocks_heard",
    "shard_draft_resize",
    "shard_expiry_clock",
    "shard_group_read",
    "shard_index_put",
    "shard_machine_apply",
    "shard_prepared_finish",
    "shard_records_add",
    "shard_records_find",
    "shard_replies_add",
    "shard_replies_add_status",
    "shard_reservations_queued",
    "shard_row_put_head",
    "shard_run_get",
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
        "paxos.c",
        "shard.c",
        "transaction.c",
        "value.c",
        "wrap.h",
    ],
    linkopts = ["-Wl,--wrap=" + name for name in WRAPPED_IN_PAXOS + WRAPPED_ELSEWHERE],
    linkstatic = True,
    tags = ["manual"],
    deps = [
        "//base",
        "//collection",
        "//move",
        "//paxos",
        "//router/courier",
        "//router/libtorc:client",
        "//router/transaction",
        "//shard/group",
        "//shard/leader",
        "//shard/machine",
        "//txn",
        "//value",
        "//wire:op",
    ],
    alwayslink = True,
)

# Consensus alone with all its planted bugs, for unit tests and the harness.
cc_library(
    name = "paxos",
    testonly = True,
    srcs = [
        "paxos.c",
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
