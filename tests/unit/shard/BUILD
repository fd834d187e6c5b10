load("//tests:defs.bzl", "torc_program_test", "torc_purity_test", "torc_unit_test")

torc_unit_test(
    name = "node/node_test",
    deps = [
        "//shard/node",
        "//tests/lib:trio",
    ],
)

torc_unit_test(
    name = "node/routers/roster_test",
    deps = [
        "//shard/node/routers",
        "//tests/lib:counting",
    ],
)

torc_unit_test(
    name = "node/routers/table_test",
    deps = [
        "//shard/node/routers",
        "//tests/lib:counting",
    ],
)

torc_unit_test(
    name = "node/routers/routers_test",
    deps = [
        "//shard/node",
        "//tests/lib:trio",
    ],
)

[
    torc_unit_test(
        name = name,
        deps = [
            "//shard/node/pubsub",
            "//tests/lib:simple_map",
            harness,
        ],
    )
    for name, harness in [
        ("leader/expiries_test", "//tests/unit/router:two_routers"),
        ("leader/witness_test", "//tests/unit/router:two_routers"),
        ("node/pubsub/absences_test", "//tests/lib:counting"),
        ("node/pubsub/pubsub_test", "//tests/unit/router:two_routers"),
        ("node/pubsub/roll_call_test", "//tests/unit/router:two_routers"),
        ("node/pubsub/sequencer_test", "//tests/unit/router:with_relays"),
        ("node/pubsub/tickets_test", "//tests/lib:counting"),
    ]
]

torc_unit_test(
    name = "group/waits_test",
    deps = ["//shard/group"],
)

torc_unit_test(
    name = "settings/memory_test",
    deps = ["//shard/settings"],
)

torc_unit_test(
    name = "node/health/room_test",
    deps = [
        "//shard/node",
        "//tests/lib:trio",
        "//tests/lib:trio_map",
    ],
)

torc_unit_test(
    name = "node/repair/log_test",
    deps = [
        "//shard/node",
        "//shard/store/state:kv",
        "//tests/lib:trio",
        "//tests/sim/store:sim_kv",
    ],
)

[
    torc_unit_test(
        name = name,
        deps = [
            "//paxos",
            "//ring",
            "//ring/cluster",
            "//shard/group",
            "//shard/machine",
            "//shard/node",
            "//shard/node:node_int",
            "//shard/store/state:kv",
            "//tests/lib:counting",
            "//tests/lib:trio",
            "//tests/lib:long",
            "//tests/lib:round_steps",
            "//tests/lib:trio_map",
            "//tests/lib:trio_old",
            "//tests/lib:trio_txn",
            "//tests/sim/store:sim_kv",
        ],
    )
    for name in [
        "node/core/access_test",
        "node/core/addresses_test",
        "node/groups/answer_for_removed_test",
        "node/lifecycle/births_test",
        "node/lifecycle/init_test",
        "node/core/gates_test",
        "node/core/level_test",
        "node/core/map_test",
        "node/repair/member_step_test",
        "node/groups/leaders_test",
        "node/groups/move_test",
        "node/backup/backups_test",
        "node/backup/steps_test",
        "node/lifecycle/publish_test",
        "node/forward_test",
        "node/receive_test",
        "node/pubsub/relay_test",
        "node/lifecycle/removals_test",
        "node/repair/repair_test",
        "node/repair/backlogs_test",
        "node/repair/write_cap_test",
        "node/core/replica_test",
        "node/health/balance_test",
        "node/health/handover_test",
        "node/health/links_test",
        "node/health/peers_test",
        "node/health/progress_test",
        "node/health/slowness_test",
        "node/core/confirm_test",
        "node/core/replies_test",
        "node/core/requesters_test",
        "node/core/lineage_test",
        "node/core/send_test",
        "node/core/link_test",
        "node/core/stretch_test",
        "node/state_facts_test",
        "node/start_test",
        "settings/at_once_test",
        "leader/gap_test",
        "leader/journal_test",
        "leader/stuck_locks_test",
        "node/status/status_test",
        "node/groups/three_phase_test",
        "node/groups/transaction_test",
        "node/backup/verify_test",
        "node/walks_test",
    ]
]

[
    torc_unit_test(
        name = name,
        deps = [
            "//ring/cluster",
            "//shard/node:node_int",
            "//tests/lib:long",
            "//tests/lib:trio_map",
            "//tests/lib:trio_recover",
            "//tests/lib:trio_txn",
            "//tests/sim/store:sim_kv",
        ],
    )
    for name in [
        "node/core/greeting_test",
        "node/groups/settle_test",
        "node/recover/force_test",
        "node/recover/look_test",
        "node/recover/recover_test",
    ]
]

torc_unit_test(
    name = "leader/transactions_test",
    deps = [
        "//lib/wire:op",
        "//ring",
        "//ring/cluster",
        "//shard/leader",
        "//shard/machine",
        "//tests/lib:machine_fixture",
    ],
)

torc_unit_test(
    name = "leader/rounds_test",
    deps = [
        "//tests/lib:round_steps",
        "//tests/lib:trio_txn",
    ],
)

torc_unit_test(
    name = "machine/txn/passing_test",
    deps = [
        "//tests/lib:machine_fixture",
        "//tests/lib:round_steps",
    ],
)

torc_unit_test(
    name = "machine/txn/rounds_test",
    deps = [
        "//ring",
        "//shard/snapshot",
        "//tests/lib:machine_fixture",
        "//tests/lib:round_steps",
        "//tests/unit/lib/collection:on_machine",
    ],
)

torc_unit_test(
    name = "leader/owners_test",
    deps = [
        "//lib/wire:op",
        "//ring",
        "//ring/cluster",
        "//shard/leader",
        "//shard/machine",
        "//tests/lib:machine_fixture",
    ],
)

torc_unit_test(
    name = "leader/moves_test",
    deps = [
        "//lib/wire:op",
        "//ring",
        "//ring/cluster",
        "//shard/leader",
        "//shard/machine",
        "//tests/lib:machine_fixture",
    ],
)

torc_unit_test(
    name = "leader/indexer_test",
    deps = [
        "//shard/leader",
        "//shard/machine",
        "//tests/lib:machine_fixture",
    ],
)

torc_unit_test(
    name = "leader/upkeep_test",
    deps = [
        "//lib/wire:op",
        "//shard/leader",
        "//shard/machine",
        "//tests/lib:machine_fixture",
    ],
)

# The cores around the state machine, each alone.
torc_unit_test(
    name = "node/health/clock_watch_test",
    deps = ["//shard/node"],
)

torc_unit_test(
    name = "group/codec_test",
    deps = [
        "//ring/cluster",
        "//shard/group",
        "//tests/lib:counting",
    ],
)

torc_unit_test(
    name = "leader/clock_test",
    deps = ["//shard/leader"],
)

torc_unit_test(
    name = "leader/clock_peers_test",
    deps = [
        "//ring/cluster",
        "//shard/leader",
    ],
)

torc_unit_test(
    name = "leader/parts_test",
    deps = ["//shard/leader"],
)

torc_unit_test(
    name = "leader/gate_test",
    deps = ["//shard/leader"],
)

torc_unit_test(
    name = "leader/throttle_test",
    deps = ["//shard/leader"],
)

torc_unit_test(
    name = "leader/next_entry_test",
    deps = ["//shard/leader"],
)

torc_unit_test(
    name = "leader/waiting_test",
    deps = [
        "//shard/leader",
        "//tests/lib:counting",
    ],
)

torc_unit_test(
    name = "leader/pending_test",
    deps = [
        "//shard/leader",
        "//tests/lib:counting",
    ],
)

torc_unit_test(
    name = "node/lifecycle/untouched_test",
    deps = [
        "//lib/wire:op",
        "//paxos",
        "//shard/machine",
        "//shard/node",
        "//tests/lib:machine_fixture",
    ],
)

# Nodes give up their first map while clients write; then the same with a planted bug.
torc_program_test(
    name = "node/lifecycle/renewal_random_test",
    size = "small",
    args = ["sound"],
    tags = [
        "repetitions",
        "slow",
        "unit",
    ],
    deps = [
        "//lib/wire:op",
        "//shard/node",
        "//tests/lib:long",
        "//tests/lib:trio",
    ],
)

genrule(
    name = "untouched_blind",
    testonly = True,
    srcs = ["//shard/node/lifecycle:untouched.c"],
    outs = ["untouched_blind.c"],
    cmd = "sed 's/if (entry->kind != CONSENSUS_VALUE)/if (entry->slot > 0)/' $< >$@ " +
          "&& test $$(diff $< $@ | grep -c '^>') -eq 1",
)

torc_program_test(
    name = "renewal_planted_test",
    size = "small",
    srcs = [
        "node/lifecycle/renewal_random_test.c",
        "untouched_blind.c",
    ],
    args = ["planted"],
    tags = [
        "slow",
        "unit",
    ],
    deps = [
        "//lib/wire:op",
        "//paxos",
        "//shard/machine",
        "//shard/node",
        "//tests/lib:long",
        "//tests/lib:trio",
    ],
)

torc_unit_test(
    name = "group/turn_test",
    deps = [
        "//lib/wire:op",
        "//shard/group",
        "//tests/lib:counting",
    ],
)

torc_unit_test(
    name = "machine/memory/arrivals_test",
    deps = ["//shard/machine"],
)

torc_unit_test(
    name = "machine/format/flushed_test",
    deps = [
        "//shard/machine",
        "//tests/lib:counting",
        "//tests/sim/store:sim_kv",
    ],
)

torc_unit_test(
    name = "node/lifecycle/recovery_test",
    deps = [
        "//shard/machine",
        "//shard/node",
        "//tests/lib:counting",
        "//tests/sim/store:sim_kv",
    ],
)

# A replica that leads, between two bare voters.
torc_unit_test(
    name = "group/group_test",
    deps = [
        "//shard/group",
        "//tests/lib:group_rig",
        "//tests/sim/store:sim_kv",
    ],
)

torc_unit_test(
    name = "placement/placement_test",
    deps = [
        "//shard/placement",
        "//tests/lib:group_rig",
        "//tests/sim/store:sim_kv",
    ],
)

torc_unit_test(
    name = "leader/service_test",
    srcs = [
        "leader/service_backlog_test.c",
        "leader/service_bench.h",
        "leader/service_fetch_test.c",
        "leader/service_recover_test.c",
        "leader/service_test.c",
    ],
    deps = [
        "//shard/leader",
        "//tests/lib:group_rig",
        "//tests/sim/store:sim_kv",
    ],
)

[
    torc_purity_test(
        name = room + "/purity_test",
        core = "//shard/" + room,
    )
    for room in [
        "group",
        "leader",
        "placement",
    ]
]

torc_purity_test(
    name = "machine/purity_test",
    core = "//shard/machine",
    parts = [
        "//shard/machine/expiry",
        "//shard/machine/format",
        "//shard/machine/locks",
        "//shard/machine/memory",
        "//shard/machine/requests",
        "//shard/machine/rows",
        "//shard/machine/state",
        "//shard/machine/txn",
        "//shard/machine/vnodes",
    ],
)

torc_purity_test(
    name = "node/purity_test",
    core = "//shard/node",
    parts = [
        "//shard/node/backup",
        "//shard/node/backup:steps",
        "//shard/node/balancer",
        "//shard/node/core",
        "//shard/node/groups",
        "//shard/node/health",
        "//shard/node/hot",
        "//shard/node/lifecycle",
        "//shard/node/pace",
        "//shard/node/pubsub",
        "//shard/node/recover",
        "//shard/node/repair",
        "//shard/node/routers",
        "//shard/node/status",
        "//shard/node/usage",
    ],
)

# The state machine, file by file, and as a whole against a dictionary.
[
    torc_unit_test(
        name = name,
        deps = [
            "//lib/wire:op",
            "//ring",
            "//shard/machine",
            "//shard/store/state:kv",
            "//tests/lib:counting",
            "//tests/lib:long",
            "//tests/lib:machine_fixture",
            "//tests/sim/store:sim_kv",
        ],
    )
    for name in [
        "machine/rows/changes_test",
        "machine/memory/chunks_test",
        "machine/memory/drafts_test",
        "machine/expiry/expiry_test",
        "machine/format/journal_test",
        "machine/format/keys_test",
        "machine/format/names_test",
        "machine/state/empty_ranges_test",
        "machine/state/journal_test",
        "machine/state/owed_test",
        "machine/state/settings_test",
        "machine/apply_test",
        "machine/vnodes/move_random_test",
        "machine/vnodes/move_test",
        "machine/requests/load_test",
        "machine/requests/ops_test",
        "machine/machine_random_test",
        "machine/machine_test",
        "machine/txn/txn_test",
        "machine/memory/merge_test",
        "machine/state/first_count_test",
        "machine/format/pieces_test",
        "machine/memory/records_test",
        "machine/vnodes/recover_test",
        "machine/rows/split_rows_test",
        "machine/format/sums_test",
        "machine/vnodes/vnodes_test",
        "machine/memory/lookahead_test",
        "machine/requests/walk_test",
        "machine/state/names_test",
        "machine/requests/watched_test",
        "machine/requests/work_test",
    ]
]

torc_unit_test(
    name = "machine/format/pending_bytes_test",
    deps = [
        "//lib/value",
        "//ring",
        "//shard/machine",
        "//tests/lib:machine_fixture",
    ],
)

torc_unit_test(
    name = "machine/format/database_table_test",
    deps = ["//shard/machine"],
)

torc_unit_test(
    name = "leader/reservations_test",
    deps = ["//shard/leader"],
)

torc_unit_test(
    name = "leader/feed_test",
    deps = [
        "//shard/leader",
        "//tests/lib:machine_fixture",
    ],
)

torc_unit_test(
    name = "leader/listeners_test",
    deps = [
        "//shard/leader",
        "//tests/lib:counting",
    ],
)

torc_unit_test(
    name = "machine/locks/stages_test",
    deps = [
        "//shard/machine",
        "//tests/unit/lib/collection:on_machine",
    ],
)

torc_unit_test(
    name = "machine/requests/collections_test",
    deps = [
        "//shard/machine",
        "//shard/store/state:kv",
        "//tests/unit/lib/collection:on_machine",
    ],
)

torc_unit_test(
    name = "machine/requests/long_strings_test",
    deps = [
        "//shard/machine",
        "//tests/unit/lib/collection:on_machine",
    ],
)

torc_unit_test(
    name = "machine/rows/pages_test",
    deps = [
        "//shard/machine",
        "//shard/store/state:kv",
        "//tests/unit/lib/collection:on_machine",
    ],
)

[
    torc_unit_test(
        name = name,
        deps = [
            "//shard/leader",
            "//shard/machine",
            "//tests/unit/lib/collection:on_machine",
        ],
    )
    for name in [
        "leader/pace_test",
        "leader/remover_test",
        "machine/expiry/fields_test",
        "machine/requests/flush_test",
        "machine/expiry/removal_test",
    ]
]

[
    torc_unit_test(
        name = name,
        deps = [
            "//ring",
            "//shard/machine",
            "//tests/unit/lib/collection:on_machine",
        ],
    )
    for name in [
        "machine/state/bytes_test",
        "machine/state/traffic_test",
    ]
]

exports_files(["settings/at_once_test.c"])
