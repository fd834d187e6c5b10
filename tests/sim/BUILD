load("@rules_cc//cc:defs.bzl", "cc_binary", "cc_library")
load("//tests:mutants.bzl", "mutants_binary")

package(default_visibility = ["//visibility:private"])

# The functions that old_logs/old_release.c wraps.
WRAPPED_FOR_OLD_LOGS = [
    "node_awaits_upgrade",
    "node_gates_pass",
    "node_place",
    "node_runs_group",
    "node_serves",
    "router_map_read",
    "shard_counts_are_filled",
    "shard_empty_ranges_note",
    "shard_first_count_is_settled",
    "txn_coordinator_begin",
]

# Whole clusters from one seed: the cores of the product, without ZeroMQ and RocksDB.
cc_library(
    name = "world",
    testonly = True,
    srcs = [
        "access.c",
        "bandwidth.c",
        "caches.c",
        "check_absent.c",
        "check_bandwidth.c",
        "check_clock.c",
        "check_codec.c",
        "check_confirm.c",
        "check_counts.c",
        "check_credit.c",
        "check_decided.c",
        "check_delivery.c",
        "check_durable.c",
        "check_effects.c",
        "check_expiry.c",
        "check_generations.c",
        "check_handover.c",
        "check_history.c",
        "check_idle.c",
        "check_keys.c",
        "check_lease.c",
        "check_live.c",
        "check_map.c",
        "check_members.c",
        "check_moves.c",
        "check_own.c",
        "check_owner.c",
        "check_paxos.c",
        "check_points.c",
        "check_promises.c",
        "check_raft.c",
        "check_reads.c",
        "check_recover.c",
        "check_recovery.c",
        "check_requests.c",
        "check_rows.c",
        "check_scan.c",
        "check_snapshots.c",
        "check_spread.c",
        "check_stages.c",
        "check_state.c",
        "check_pieces.c",
        "check_sums.c",
        "check_trees.c",
        "check_vote.c",
        "check_work.c",
        "client.c",
        "connections.c",
        "counters.c",
        "disk.c",
        "disk_recovery.c",
        "events.c",
        "fault_backlog.c",
        "fault_clients.c",
        "fault_crashes.c",
        "fault_disks.c",
        "fault_handovers.c",
        "fault_kinds.c",
        "fault_leaders.c",
        "fault_links.c",
        "fault_homes.c",
        "fault_moves.c",
        "fault_nodes.c",
        "fault_recover.c",
        "fault_repairs.c",
        "fault_stages.c",
        "fault_stops.c",
        "fault_zones.c",
        "faults.c",
        "figures.c",
        "forwarded.c",
        "host.c",
        "jobs/bank.c",
        "jobs/bitmaps.c",
        "jobs/bulk.c",
        "jobs/cursors.c",
        "jobs/expiring.c",
        "jobs/fields.c",
        "jobs/flash.c",
        "jobs/flushes.c",
        "jobs/hot.c",
        "jobs/jobs.c",
        "jobs/journal.c",
        "jobs/listing.c",
        "jobs/lists.c",
        "jobs/model.c",
        "jobs/naive.c",
        "jobs/orders.c",
        "jobs/queues.c",
        "jobs/ranges.c",
        "jobs/skew.c",
        "jobs/step.c",
        "jobs/swaps.c",
        "jobs/types.c",
        "jobs/walks.c",
        "ledger.c",
        "library.c",
        "lost_disks.c",
        "map.c",
        "messages/messages.c",
        "messages/record.c",
        "narrowing.c",
        "network.c",
        "old_logs/check.c",
        "old_logs/old_release.c",
        "old_logs/run.c",
        "options.c",
        "overload/load.c",
        "overload/plan.c",
        "overload/run.c",
        "overload/volume.c",
        "overload/writes.c",
        "owned_choose.c",
        "owned_model.c",
        "partial/canaries.c",
        "partial/fault.c",
        "partial/plan.c",
        "partial/repair.c",
        "partial/run.c",
        "partial/verdict.c",
        "protocol.c",
        "recorder.c",
        "recording.c",
        "recording_backup.c",
        "recover_tool.c",
        "resize/check.c",
        "resize/operator.c",
        "resp.c",
        "resp_client.c",
        "rounds/check.c",
        "rounds/faults.c",
        "router.c",
        "router_stop.c",
        "second_init.c",
        "indexes.c",
        "settings.c",
        "stream.c",
        "trace.c",
        "trace_message.c",
        "transaction.c",
        "upgrade.c",
        "witness.c",
        "workload.c",
        "world.c",
    ],
    hdrs = [
        "access.h",
        "bandwidth.h",
        "caches.h",
        "checks.h",
        "client.h",
        "coverage.h",
        "disk.h",
        "events.h",
        "fault_kinds.h",
        "faults.h",
        "figures.h",
        "forwarded.h",
        "host.h",
        "jobs/jobs.h",
        "jobs/jobs_int.h",
        "jobs/naive.h",
        "jobs/orders.h",
        "keys.h",
        "ledger.h",
        "lost_disks.h",
        "messages/messages.h",
        "messages/record.h",
        "moves.h",
        "narrowing.h",
        "network.h",
        "old_logs/old_logs.h",
        "operator.h",
        "options.h",
        "overload/load.h",
        "overload/plan.h",
        "overload/run.h",
        "overload/volume.h",
        "overload/writes.h",
        "owned_keys.h",
        "owned_model.h",
        "partial/canaries.h",
        "partial/fault.h",
        "partial/plan.h",
        "partial/repair.h",
        "partial/run.h",
        "partial/verdict.h",
        "protocol.h",
        "recording.h",
        "recover.h",
        "resize/resize.h",
        "resp.h",
        "rounds/rounds.h",
        "router.h",
        "indexes.h",
        "settings.h",
        "sim.h",
        "stages.h",
        "stream.h",
        "trace.h",
        "witness.h",
        "zones.h",
    ],
    linkopts = ["-Wl,--wrap=" + name for name in WRAPPED_FOR_OLD_LOGS],
    deps = [
        "//admin/client/recovery:run",
        "//admin/client/cut:reader",
        "//admin/data/history/read",
        "//admin/data/objects",
        "//admin/services/record:core",
        "//lib/access",
        "//lib/base",
        "//lib/base:log",
        "//lib/collection",
        "//lib/monitor",
        "//lib/monitor:failures",
        "//lib/wire:body",
        "//lib/wire:envelope",
        "//lib/wire:op",
        "//lib/wire:publisher",
        "//paxos",
        "//ring",
        "//ring/cluster",
        "//ring/order",
        "//ring/plan/nodes",
        "//router",
        "//router/cache",
        "//router/connection",
        "//router/courier",
        "//router/libtorc:client",
        "//shard/group",
        "//shard/machine",
        "//shard/move",
        "//shard/node",
        "//shard/node/core",
        "//shard/node/health",
        "//shard/placement",
        "//shard/store/log",
        "//shard/store/log:superblock",
        "//shard/store/state:cache",
        "//shard/store/state:gather",
        "//shard/store/state:intake",
        "//shard/store/state:kv_int",
        "//shard/txn",
        "//tests/lib/history",
        "//tests/lib/history:cycles",
        "//tests/lib:memory_objects",
        "//tests/lib/presets:courier",
        "//tests/lib/presets:node",
        "//tests/lib/presets:router",
        "//tests/sim/planted:wrap",
        "//tests/sim/store:sim_device",
        "//tests/sim/store:sim_kv",
        "//tests/unit/ring/cluster:random_map",
    ],
)

genrule(
    name = "known_failures",
    srcs = ["known_failures.txt"],
    outs = ["known_failures.inc"],
    cmd = "od -An -v -td1 $< | sed -E 's/-?[0-9]+/(char)&,/g' >$@",
)

# The command line.
cc_library(
    name = "command",
    testonly = True,
    srcs = [
        "arguments.c",
        "batch.c",
        "failures.c",
        "known.c",
        "known_failures.inc",
        "shrink.c",
        "tally.c",
    ],
    hdrs = [
        "arguments.h",
        "batch.h",
        "failures.h",
        "known.h",
        "shrink.h",
        "tally.h",
    ],
    deps = [
        ":world",
        "//lib/base",
        "//lib/base:program",
    ],
)

# ./dev sim --seed N --trace
cc_binary(
    name = "sim",
    testonly = True,
    srcs = ["main.c"],
    deps = [
        ":command",
    ],
)

# The same program with planted bugs: TORC_MUTANT=NAME in the environment switches one on.
cc_library(
    name = "planted_program",
    testonly = True,
    srcs = ["main.c"],
    tags = ["manual"],
    deps = [
        ":command",
        "//tests/sim/planted",
    ],
)

mutants_binary(
    name = "sim_planted",
    testonly = True,
    main = ":planted_program",
)

sh_test(
    name = "command_test",
    size = "medium",
    srcs = ["command_test.sh"],
    args = [
        "$(location :sim)",
        "$(location :sim_planted)",
    ],
    data = [
        ":sim",
        ":sim_planted",
    ],
    tags = [
        "harness",
        "timed",
    ],
)

sh_test(
    name = "known_test",
    size = "medium",
    srcs = ["known_test.sh"],
    args = ["$(location :sim_planted)"],
    data = [":sim_planted"],
    tags = [
        "harness",
        "timed",
    ],
)

sh_test(
    name = "three_phase_test",
    size = "medium",
    srcs = ["three_phase_test.sh"],
    args = ["$(location :sim)"],
    data = [":sim"],
    tags = [
        "harness",
        "repetitions",
    ],
)

# Ordinary runs. The long batch also fails if a path that must be taken was never taken.
[
    sh_test(
        name = name,
        size = "medium",
        srcs = [":sim"],
        args = ["--seeds " + seeds],
        tags = ["harness"] + tags,
    )
    for name, seeds, tags in [
        ("smoke_test", "1..12", ["repetitions"]),
        ("smoke_long_test", "1..200", ["long"]),
    ]
]

# The same with Raft, and with groups of both protocols. Only a batch of 200 seeds checks that all paths were taken.
[
    sh_test(
        name = name,
        size = "medium",
        srcs = [":sim"],
        args = ["--consensus %s --seeds %s" % (consensus, seeds)],
        tags = ["harness"] + tags,
    )
    for name, consensus, seeds, tags in [
        ("raft_test", "raft", "1..6", ["repetitions"]),
        ("raft_long_test", "raft", "1..280", ["long"]),
        ("mixed_test", "mixed", "1..15", ["quick"]),
        ("mixed_long_test", "mixed", "1..430", ["long"]),
    ]
]

# Seeds that once failed with Raft. In 226 a node took the time from a message that had waited for
# seconds. In 1950 a read that took locks outgrew request_size_max. In 7957 a
# candidate's request left in the turn in which the winner of its term truncated its log.
[
    sh_test(
        name = "raft_seed_%d_test" % seed,
        size = "small",
        srcs = [":sim"],
        args = ["--consensus raft --seed %d" % seed],
        tags = ["harness"],
    )
    for seed in (226, 1950, 3572, 7957)
]

# Groups with one replica: a leader needs no other vote.
[
    sh_test(
        name = name,
        size = "medium",
        srcs = [":sim"],
        args = ["--replicas 1 --seeds " + seeds],
        tags = ["harness"] + tags,
    )
    for name, seeds, tags in [
        ("one_replica_test", "1..6", ["repetitions"]),
        ("one_replica_long_test", "1..140", ["long"]),
    ]
]

# Nodes on hosts and in zones that fail together.
[
    sh_test(
        name = name,
        size = "medium",
        srcs = [":sim"],
        args = ["--zones --seeds " + seeds],
        tags = ["harness"] + tags,
    )
    for name, seeds, tags in [
        ("zones_test", "1..6", ["repetitions"]),
        ("zones_long_test", "1..30", ["long"]),
    ]
]

# A second node loses its data after the replicas of the first are rebuilt. A batch fails if that never happens.
[
    sh_test(
        name = name,
        size = "medium",
        srcs = [":sim"],
        args = ["--lost-disks --consensus mixed --seeds " + seeds],
        tags = ["harness"] + tags,
    )
    for name, seeds, tags in [
        ("lost_disks_test", "1..8", ["repetitions"]),
        ("lost_disks_long_test", "1..200", ["long"]),
    ]
]

# The cluster grows, shrinks and replaces machines by itself.
[
    sh_test(
        name = name,
        size = "medium",
        srcs = [":sim"],
        args = ["--orders --consensus mixed --seeds " + seeds],
        tags = ["harness"] + tags,
    )
    for name, seeds, tags in [
        ("orders_test", "1..8", ["repetitions"]),
        ("orders_long_test", "1..200", ["long"]),
    ]
]

# Pipelines that share their keys in rounds.
[
    sh_test(
        name = name,
        size = "medium",
        srcs = [":sim"],
        args = ["--rounds --consensus mixed " + options],
        tags = ["harness"] + tags,
    )
    for name, options, tags in [
        ("rounds_test", "--seeds 1..20", ["quick"]),
        ("rounds_long_test", "--seeds 1..600", ["long"]),
        ("rounds_collections_long_test", "--collections --long --seeds 1..100", ["long"]),
        ("rounds_recover_long_test", "--recover --seeds 1..40", ["long"]),
    ]
]

# Routers that hand the transactions of hot keys to each other.
[
    sh_test(
        name = name,
        size = "medium",
        srcs = [":sim"],
        args = ["--hot-keys --consensus mixed " + options],
        tags = ["harness"] + tags,
    )
    for name, options, tags in [
        ("hot_keys_test", "--seeds 1..15", ["quick"]),
        ("hot_keys_long_test", "--seeds 1..600", ["long"]),
        ("hot_keys_collections_long_test", "--collections --long --seeds 1..100", ["long"]),
    ]
]

# The nodes start on the disks of an old release, and the operator raises the level.
[
    sh_test(
        name = name,
        size = "medium",
        srcs = [":sim"],
        args = ["--old-logs " + options],
        tags = ["harness"] + tags,
    )
    for name, options, tags in [
        ("old_logs_test", "--consensus mixed --seeds 1..15", ["repetitions"]),
        ("old_logs_long_test", "--consensus mixed --seeds 1..400", ["long"]),
        ("old_logs_raft_long_test", "--consensus raft --seeds 1..100", ["long"]),
        ("old_collections_test", "--collections --consensus mixed --seeds 1..8", ["repetitions"]),
        ("old_collections_long_test", "--collections --consensus mixed --seeds 1..100", ["long"]),
    ]
]

# A majority is lost for good, and the operator recovers the cluster.
[
    sh_test(
        name = name,
        size = "medium",
        srcs = [":sim"],
        args = ["--recover --consensus mixed --seeds " + seeds],
        tags = ["harness"] + tags,
    )
    for name, seeds, tags in [
        ("recover_test", "1..15", ["repetitions"]),
        ("recover_long_test", "1..40", ["long"]),
    ]
]

# Hashes, lists, sets, sorted sets and streams, with tiny pages.
[
    sh_test(
        name = name,
        size = "medium",
        srcs = [":sim"],
        args = ["--collections --consensus mixed --seeds " + seeds],
        tags = ["harness"] + tags,
    )
    for name, seeds, tags in [
        ("collections_test", "1..10", ["repetitions"]),
        ("collections_long_test", "1..40", ["long"]),
    ]
]

# Strings that grow beyond value_size_max.
sh_test(
    name = "bitmaps_test",
    size = "medium",
    srcs = [":sim"],
    args = ["--collections --bitmaps --seeds 1..8"],
    tags = ["harness"],
)

# The routers' caches, and those of tracking clients.
[
    sh_test(
        name = name,
        size = "medium",
        srcs = [":sim"],
        args = ["--caches --consensus mixed --seeds " + seeds],
        tags = ["harness"] + tags,
    )
    for name, seeds, tags in [
        ("caches_test", "1..20", ["quick"]),
        ("caches_long_test", "1..40", ["long"]),
    ]
]

# Publishers and subscribers.
[
    sh_test(
        name = name,
        size = "medium",
        srcs = [":sim"],
        args = ["--messages --consensus mixed " + options],
        tags = ["harness"] + tags,
    )
    for name, options, tags in [
        ("messages_test", "--seeds 1..20", ["quick"]),
        ("messages_long_test", "--seeds 1..600", ["long"]),
        ("messages_long_transactions_long_test", "--long --seeds 1..100", ["long"]),
    ]
]

# Large values on slow links.
[
    sh_test(
        name = name,
        size = "medium",
        srcs = [":sim"],
        args = ["--bandwidth --consensus mixed --seeds " + seeds],
        tags = ["harness"] + tags,
    )
    for name, seeds, tags in [
        ("bandwidth_test", "1..10", ["quick"]),
        ("bandwidth_long_test", "1..24", ["long"]),
    ]
]

# More writes than the disks take.
[
    sh_test(
        name = name,
        size = size,
        srcs = [":sim"],
        args = ["--overload --consensus mixed " + options],
        tags = ["harness"] + tags,
    )
    for name, size, options, tags in [
        ("overload_test", "medium", "--seeds 1..3", ["repetitions"]),
        ("overload_long_test", "large", "--seeds 1..60", ["long"]),
        ("overload_faults_test", "medium", "--random-faults --seeds 1..1", ["repetitions"]),
        ("overload_faults_long_test", "large", "--random-faults --seeds 1..30", ["long"]),
    ]
]

# One lasting fault of a link or disk. Any thirteen seeds in a row have every kind.
[
    sh_test(
        name = name,
        size = size,
        srcs = [":sim"],
        args = ["--partial " + options],
        tags = ["harness"] + tags,
    )
    for name, size, options, tags in [
        ("partial_test", "medium", "--consensus mixed --seeds 1..3 --seconds 20", ["repetitions"]),
        ("partial_long_test", "large", "--consensus mixed --seeds 1..117", ["long"]),
        ("partial_paxos_long_test", "large", "--consensus paxos --seeds 1..39", ["long"]),
        ("partial_raft_long_test", "large", "--consensus raft --seeds 1..39", ["long"]),
    ]
]

# One machine's monotonic clock jumps or runs fast. Few runs of other batches have that fault.
[
    sh_test(
        name = name,
        size = "medium",
        srcs = [":sim"],
        args = ["--seconds 8 --clients 3 --faults jumps,crashes,partitions,long_pauses --seeds " + seeds],
        tags = ["harness"] + tags,
    )
    for name, seeds, tags in [
        ("clocks_test", "1..20", ["repetitions"]),
        ("clocks_long_test", "1..100", ["long"]),
    ]
]

# Long transactions, with tiny parts.
[
    sh_test(
        name = name,
        size = "medium",
        srcs = [":sim"],
        args = ["--long --consensus mixed " + options],
        tags = ["harness"] + tags,
    )
    for name, options, tags in [
        ("long_test", "--collections --seeds 1..40", ["quick"]),
        ("long_strings_test", "--seeds 1..5 --twice", ["repetitions"]),
        ("long_strings_long_test", "--seeds 1..15 --twice", ["long"]),
        ("long_recover_test", "--recover --seeds 1..6", ["repetitions"]),
        ("long_recover_long_test", "--recover --seeds 1..15", ["long"]),
    ]
]

# A recorder, whose points must equal the keys at their cuts.
[
    sh_test(
        name = name,
        size = "medium",
        srcs = [":sim"],
        args = ["--history --consensus mixed " + options],
        tags = ["harness"] + tags,
    )
    for name, options, tags in [
        ("history_test", "--seeds 1..6", ["repetitions"]),
        ("history_strings_long_test", "--seeds 1..40", ["long"]),
        ("history_collections_test", "--collections --long --seeds 1..6", ["repetitions"]),
        ("history_collections_long_test", "--collections --long --seeds 1..15", ["long"]),
        ("history_recover_test", "--recover --seeds 1..5 --twice", ["repetitions"]),
        ("history_long_test", "--collections --seeds 1..260", ["long"]),
    ]
]

# Seeds that once failed in a recovery. In 82 a shard's clock was ahead of the wall. In 312 a group of one voter got a second one,
# and then elected no leader. In 552 the plan overlooked an undecided change of members. In 1015 a deposed leader of group 0 applied
# its undecided entries.
[
    sh_test(
        name = "recover_seed_%d_test" % seed,
        size = "small",
        srcs = [":sim"],
        args = ["--recover --consensus %s --seed %d" % (consensus, seed)],
        tags = ["harness"],
    )
    for seed, consensus in [(82, "mixed"), (312, "mixed"), (552, "mixed"), (1015, "paxos")]
]

# Seeds that once found a bug.
sh_test(
    name = "replay_test",
    size = "medium",
    srcs = [":sim"],
    args = [
        "--replay",
        "$(location seeds.txt)",
    ],
    data = ["seeds.txt"],
    tags = [
        "harness",
        "repetitions",
    ],
)

# The same seed gives the same run.
[
    sh_test(
        name = name,
        size = "medium",
        srcs = [":sim"],
        args = ["--twice --seeds " + seeds],
        tags = ["harness"] + tags,
    )
    for name, seeds, tags in [
        ("twice_test", "1..5", ["repetitions"]),
        ("twice_long_test", "1..60", ["long"]),
    ]
]

# Runs planted bugs, and says which checker notices each: ./dev sim --mutants. Only its test build has the bugs.
cc_library(
    name = "mutants_program",
    testonly = True,
    srcs = [
        "mutants.c",
        "mutants.h",
        "mutants.inc",
        "mutants_program.c",
        "mutants_raft.inc",
    ],
    local_defines = ["TORC_MUTANTS"],  # The linter may read these files with the flags of the plain build.
    tags = ["manual"],
    deps = [
        ":command",
        "//lib/base",
        "//paxos",
        "//tests/sim/planted",
    ],
)

mutants_binary(
    name = "mutants",
    testonly = True,
    main = ":mutants_program",
    visibility = [
        "//tests/sim/planted:__pkg__",
        "//tests/rules/purity:__pkg__",
    ],
)

# Searches for planted bugs, as mutants.inc says. //tests/sim/planted:scenarios_test has the others.
[
    sh_test(
        name = name,
        size = "large",
        srcs = [":mutants"],
        args = [options],
        tags = ["harness"] + tags,
    )
    for name, options, tags in [
        ("mutants_test", "--quick", ["repetitions"]),
        ("mutants_long_test", "--known", ["long"]),
        ("mutants_raft_test", "--quick --consensus raft", ["repetitions"]),
        ("mutants_raft_long_test", "--known --consensus raft", ["long"]),
    ]
]

# Checks the verdicts and exit statuses of --mutants.
sh_test(
    name = "mutants_runner_test",
    size = "small",
    srcs = ["mutants_runner_test.sh"],
    args = ["$(location :mutants)"],
    data = [":mutants"],
    tags = ["harness"],
)

sh_test(
    name = "links_test",
    size = "small",
    srcs = ["links_test.sh"],
    args = ["$(location :sim)"],
    data = [":sim"],
    tags = ["harness"],
)

# Seeds in which a voter that seems dead returns, and another node is then lost. They fail if a leader removes
# that voter before it promotes the replacement.
[
    sh_test(
        name = "returned_voter_seed_%d_test" % seed,
        size = "small",
        srcs = [":sim"],
        args = ["--bandwidth --consensus mixed --seed %d" % seed],
        tags = ["harness"],
    )
    for seed in [
        1519,
        1825,
    ]
]
