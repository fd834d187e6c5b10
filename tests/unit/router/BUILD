load("@rules_cc//cc:defs.bzl", "cc_binary", "cc_library")
load("//tests:defs.bzl", "torc_purity_test", "torc_unit_test")

package(default_visibility = ["//visibility:private"])

# ---- Single files ----

[
    torc_unit_test(
        name = name,
        deps = [
            "//lib/wire:envelope",
            "//lib/wire:op",
            "//lib/wire:proto",
            "//router/command",
            "//router/connection",
            "//router/courier",
            "//router/resp",
            "//tests/lib:counting",
            "//tests/lib:simple_map",
        ],
    )
    for name in [
        "command/all_keys/cursor_test",
        "command/all_keys/walk_test",
        "command/computed/bitfield_test",
        "command/computed/bitop_test",
        "command/computed/lcs_test",
        "command/key/dump_lzf_test",
        "command/key/dump_test",
        "command/local/key_count_test",
        "command/slots_test",
        "command/slowlog_test",
        "connection/backlog_test",
        "connection/subscriptions_test",
        "courier/cluster_choice_test",
        "courier/covered_test",
        "courier/full_disk_test",
        "courier/overdue_test",
        "courier/map_test",
        "courier/notifications_test",
        "courier/roster_test",
        "courier/seed_answers_test",
        "courier/sweep_test",
        "courier/window_test",
        "resp/double_test",
        "resp/empty_key_test",
        "resp/reply_test",
        "resp/resp_test",
        "resp/token_test",
    ]
]

# ---- The courier with a simulated cluster ----

cc_library(
    name = "courier_world",
    testonly = True,
    srcs = ["courier/courier_world.c"],
    hdrs = ["courier/courier_world.h"],
    visibility = ["//tests/unit/router/driver:__pkg__"],
    deps = [
        "//lib/base:criterion",
        "//lib/wire:body",
        "//lib/wire:envelope",
        "//lib/wire:op",
        "//lib/wire:proto",
        "//ring",
        "//router/courier",
        "//tests/lib:counting",
        "//tests/lib:simple_map",
    ],
)

torc_unit_test(
    name = "courier/courier_test",
    deps = [
        ":courier_world",
        "//ring",
        "//tests/lib:forget_leader",
    ],
)

cc_library(
    name = "courier_rig",
    testonly = True,
    srcs = ["courier/courier_rig.c"],
    hdrs = ["courier/courier_rig.h"],
    visibility = ["//tests/unit/router/libtorc:__pkg__"],
    deps = [
        "//lib/base:criterion",
        "//lib/wire:body",
        "//router/courier",
        "//tests/lib:counting",
        "//tests/lib:simple_map",
    ],
)

[
    torc_unit_test(
        name = name,
        deps = [":courier_rig"],
    )
    for name in [
        "courier/claims_test",
        "courier/group_test",
        "courier/health_test",
        "courier/lane_test",
        "courier/leader_test",
        "courier/linger_test",
        "courier/outbox_test",
        "courier/paths_test",
        "courier/refusal_test",
        "courier/reports_test",
        "courier/state_test",
        "courier/time_test",
        "courier/voters_test",
    ]
]

torc_unit_test(
    name = "courier/relay_test",
    deps = [
        ":small_router",
        "//router/courier",
        "//shard/node",
        "//tests/lib:simple_map",
    ],
)

torc_unit_test(
    name = "command/users/users_test",
    deps = [
        ":small_router",
        "//lib/access",
        "//lib/wire:body",
        "//lib/wire:proto",
        "//router",
        "//router/acl",
        "//router/command",
        "//tests/lib:counting",
        "//tests/lib:simple_map",
    ],
)

# ---- The plans and replies of commands ----

cc_library(
    name = "commands",
    testonly = True,
    srcs = [
        "command/plans.c",
        "command/replies.c",
    ],
    hdrs = [
        "command/plans.h",
        "command/replies.h",
    ],
    deps = [
        "//lib/base:criterion",
        "//router/command",
        "//router/dispatch",
        "//tests/lib:counting",
    ],
)

[
    torc_unit_test(
        name = name,
        deps = [
            ":commands",
            "//tests/lib:counting",
        ],
    )
    for name in [
        "command/key/bitmap_test",
        "command/key/executor_test",
        "command/key/expiry_test",
        "command/key/generic_test",
        "command/key/msetnx_test",
        "command/key/number_test",
        "command/key/object_test",
        "command/key/plan_test",
        "command/key/reply_test",
        "command/key/string_test",
        "command/absent_test",
        "command/latency_test",
        "command/local/command_test",
        "command/local/help_test",
        "dispatch/commands_test",
        "dispatch/embedded_test",
    ]
]

# ---- A whole router without nodes ----

cc_library(
    name = "routed",
    testonly = True,
    srcs = ["routed.c"],
    hdrs = ["routed.h"],
    deps = [
        ":small_router",
        "//lib/base:criterion",
        "//lib/wire:op",
        "//router",
        "//tests/lib:trio_map",
        "//tests/lib:trio_txn",
    ],
)

[
    torc_unit_test(
        name = name,
        deps = [
            ":routed",
            "//ring",
            "//tests/lib:trio_map",
            "//tests/sim/store:sim_kv",
        ],
    )
    for name in [
        "connection/waits_test",
        "courier/outcome_wait_test",
        "courier/settled_test",
        "courier/split_read_test",
        "courier/waits_test",
        "dispatch/drain_test",
    ]
]

cc_library(
    name = "two_routers",
    testonly = True,
    srcs = ["two_routers.c"],
    hdrs = ["two_routers.h"],
    visibility = ["//tests/unit/shard:__subpackages__"],
    deps = [
        ":small_router",
        "//lib/base:criterion",
        "//router",
        "//router/connection",
        "//tests/lib:trio_map",
        "//tests/lib:trio_txn",
    ],
)

[
    torc_unit_test(
        name = name,
        deps = [
            ":two_routers",
            "//router/command",
            "//router/transaction",
        ],
    )
    for name in [
        "connection/account_test",
        "transaction/commit/messages_test",
        "transaction/commit/round_routers_test",
        "transaction/home/guests_test",
        "transaction/home/handover_test",
        "transaction/home/homes_test",
        "transaction/home/origin_test",
        "transaction/home/returns_test",
    ]
]

torc_unit_test(
    name = "transaction/commit/round_test",
    deps = [
        ":routed",
        "//router/courier",
        "//router/transaction",
    ],
)

torc_unit_test(
    name = "settings/at_once_test",
    srcs = [
        "command/cluster/listed.h",
        "settings/at_once_test.c",
    ],
    deps = [
        ":routed",
        ":small_router",
        "//router/command",
        "//router/connection",
        "//router/driver:stored",
        "//tests/lib:trio_map",
    ],
)

exports_files(["settings/at_once_test.c"])

cc_library(
    name = "small_router",
    testonly = True,
    srcs = ["small_router.c"],
    hdrs = ["small_router.h"],
    deps = [
        "//lib/base:criterion",
        "//router",
        "//tests/lib:counting",
    ],
)

[
    torc_unit_test(
        name = name,
        deps = [
            ":small_router",
            "//router/command",
            "//router/connection",
            "//router/dispatch",
            "//router/resp",
            "//router/transaction",
        ],
    )
    for name in [
        "connection/admission_test",
        "connection/call_test",
        "connection/connection_test",
        "connection/idle_test",
        "connection/input_test",
        "connection/memory_test",
        "connection/unread_replies_test",
        "router_test",
        "transaction/state/batch_test",
        "transaction/code/eval_test",
        "transaction/run/execute_test",
        "transaction/state/pages_test",
        "transaction/state/patterns_test",
        "transaction/run/pool_test",
        "transaction/scheduler_test",
        "transaction/state/statements_test",
        "transaction/state/transaction_test",
        "transaction/state/workspace_test",
    ]
]

torc_unit_test(
    name = "connection/throttle_test",
    srcs = [
        "connection/throttle_test.c",
        "slow_shards.c",
        "slow_shards.h",
    ],
    deps = [
        ":small_router",
        "//lib/wire:body",
        "//router/connection",
        "//tests/lib:forget_leader",
        "//tests/lib:simple_map",
    ],
)

cc_library(
    name = "talk",
    testonly = True,
    srcs = ["talk.c"],
    hdrs = ["talk.h"],
    visibility = ["//tests/unit/router/driver:__pkg__"],
    deps = [
        "//lib/base:criterion",
        "//router",
        "//tests/lib:counting",
    ],
)

[
    torc_unit_test(
        name = name,
        deps = [
            ":talk",
            "//router/command",
            "//tests/lib:simple_map",
        ],
    )
    for name in [
        "command/cluster/sentinel_test",
        "command/computed/compute_test",
        "command/local/client_filter_test",
        "command/local/client_test",
        "command/local/config_test",
        "command/local/info_test",
        "command/local/local_test",
        "command/local/pubsub_test",
        "command/local/server_test",
        "command/local/session_test",
        "connection/errors_test",
        "dispatch/dispatch_test",
        "dispatch/metrics_test",
        "transaction/multi_test",
    ]
]

# ---- Whole routers with relays ----

cc_library(
    name = "lone_sequencer",
    testonly = True,
    srcs = ["lone_sequencer.c"],
    hdrs = ["lone_sequencer.h"],
    visibility = ["//tests/unit:__subpackages__"],
    deps = [
        "//lib/base:criterion",
        "//shard/node/pubsub",
    ],
)

cc_library(
    name = "with_relays",
    testonly = True,
    srcs = ["with_relays.c"],
    hdrs = ["with_relays.h"],
    visibility = ["//tests/unit/shard:__pkg__"],
    deps = [
        ":lone_sequencer",
        ":small_router",
        "//lib/base:criterion",
        "//router",
        "//tests/lib:simple_map",
    ],
)

[
    torc_unit_test(
        name = name,
        deps = [
            ":with_relays",
            "//router/cache",
            "//router/command",
            "//router/connection",
        ],
    )
    for name in [
        "cache/forwarding_test",
        "command/local/client_ids_test",
        "command/routers/routers_test",
        "connection/remote_test",
        "courier/relay_counts_test",
    ]
]

# ---- A whole router with one state machine ----

cc_library(
    name = "with_shard",
    testonly = True,
    srcs = ["with_shard.c"],
    hdrs = ["with_shard.h"],
    visibility = ["//tests/unit/router/libtorc:__pkg__"],
    deps = [
        ":lone_sequencer",
        ":small_router",
        "//lib/base:criterion",
        "//lib/collection",
        "//lib/wire:body",
        "//router",
        "//router/command",
        "//router/script",
        "//shard/leader",
        "//tests/lib:simple_map",
        "//tests/unit/lib/collection:on_machine",
    ],
)

[
    torc_unit_test(
        name = name,
        deps = [
            ":with_shard",
            "//router/command",
            "//router/transaction",
            "//tests/lib:forget_leader",
            "//tests/unit/lib/collection:stored",
        ],
    )
    for name in [
        "cache/cache_test",
        "cache/feed_test",
        "cache/tracking_test",
        "command/all_keys/scan_test",
        "command/key/call_test",
        "command/key/comparison_test",
        "command/key/far_expiry_test",
        "command/key/msetex_test",
        "command/key/pfadd_test",
        "command/key/restore_test",
        "command/activity_test",
        "command/keyspace_test",
        "command/local/info_commands_test",
        "command/local/monitor_test",
        "connection/departure_test",
        "courier/withdraw_test",
        "dispatch/order_test",
        "transaction/check_test",
        "transaction/code/catalog_test",
        "transaction/run/collections_test",
        "command/local/time_test",
        "transaction/run/fields_test",
        "transaction/commit/direct_test",
        "transaction/state/events_test",
        "transaction/code/functions_test",
        "transaction/code/libraries_test",
        "transaction/run/long_strings_test",
        "transaction/run/pages_ahead_test",
        "transaction/run/pops_ahead_test",
        "transaction/run/predictor_test",
        "transaction/run/ranges_ahead_test",
        "transaction/state/ranges_test",
        "transaction/code/scripts_test",
        "transaction/run/slices_test",
        "transaction/blocking/pops_test",
        "transaction/blocking/timers_test",
        "transaction/blocking/waiters_test",
        "transaction/commit/withdrawal_test",
        "transaction/receipts/keeper_test",
        "transaction/receipts/steps_test",
        "transaction/state/receipt_rows_test",
        "transaction/state/receipt_test",
        "transaction/run/copy_test",
        "transaction/run/increx_test",
    ]
]

torc_unit_test(
    name = "transaction/attempt_test",
    srcs = [
        "transaction/attempt_test.c",
        "transaction/commit/optimistic_test.c",
        "transaction/phase_test.c",
        "transaction/retry_test.c",
        "transaction/run/listing_test.c",
    ],
    deps = [
        ":with_shard",
        "//lib/monitor",
        "//router/transaction",
    ],
)

torc_unit_test(
    name = "transaction/commit/staging_test",
    srcs = [
        "transaction/commit/commit_test.c",
        "transaction/commit/staging_test.c",
    ],
    deps = [
        ":with_shard",
        "//router/transaction",
    ],
)

# ---- docs/reference/commands.md comes from the table of commands ----

cc_binary(
    name = "commands_document",
    testonly = True,
    srcs = ["commands_document.c"],
    deps = [
        "//lib/base",
        "//router/command",
        "//router/dispatch",
    ],
)

sh_test(
    name = "commands_document_test",
    size = "small",
    srcs = ["commands_document_test.sh"],
    args = [
        "$(location :commands_document)",
        "$(location //docs:reference/commands.md)",
    ],
    data = [
        ":commands_document",
        "//docs:reference/commands.md",
    ],
    tags = ["unit"],
)

# ---- Purity ----

[
    torc_purity_test(
        name = room + "/purity_test",
        core = "//router/" + room,
    )
    for room in [
        "cache",
        "command",
        "connection",
        "courier",
        "dispatch",
        "resp",
        "transaction",
    ]
]

torc_unit_test(
    name = "command/cluster/port_test",
    srcs = [
        "command/cluster/listed.h",
        "command/cluster/port_test.c",
        "command/cluster/moves.h",
        "command/cluster/redirect_test.c",
        "command/cluster/stopped_test.c",
        "command/share_test.c",
        "transaction/pipeline_test.c",
    ],
    deps = [
        ":routed",
        ":talk",
        "//router/command",
    ],
)
