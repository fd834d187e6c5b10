"""The directed scenarios of planted bugs (docs/change/simulator.md#scenarios). scenarios_test.py runs them."""

def _rules(protocols, tests):
    """The rows for tests of tests/unit/paxos/rule.h. A bug of consensus has a row for each protocol."""
    return [
        (bug + "/" + protocol, test, protocol + ": the rule does not hold")
        for bug, test in tests.items()
        for protocol in protocols
    ]

# For each target below //tests/unit: a bug, the test that it fails, and words of the assertion that shows its harm.
SCENARIOS = {
    "paxos:multipaxos/paxos_test": _rules(["paxos"], {
        "LOWEST_BALLOT": "rule_3_adopts_the_highest_ballot",
        "OLD_REPLIES_COUNTED": "rule_2_replies_must_match_the_ballot",
        "NO_BARRIER_RULE": "rule_3_barrier_voids_entries_of_earlier_ballots",
        "PROMISE_ONE_TOO_FAR": "rule_3_only_reported_slots_count_as_chosen",
        "PROMISE_PART_COUNTS": "rule_3_adopts_all_parts_of_a_promise",
        "AMNESIAC_VOTES": "rule_10_amnesiac_never_votes",
    }),
    "paxos:raft/raft_test": _rules(["raft"], {
        "OLD_REPLIES_COUNTED": "section_5_1_replies_of_earlier_terms_are_ignored",
        "LONGER_LOG_WINS": "section_5_4_1_terms_count_before_lengths",
        "PREVIOUS_TERM_IGNORED": "figure_3_log_matching",
    }),
    "paxos:raft/replication_test": _rules(["raft"], {
        "TRUNCATION_FORGOTTEN": "truncated_entries_stay_away_after_a_restart",
        "AMNESIAC_VOTES": "an_amnesiac_only_learns",
    }),
    "paxos:raft/extensions_test": _rules(["raft"], {
        "SNAPSHOT_KEEPS_CONFLICT": "section_7_a_log_that_contradicts_the_snapshot_goes",
        "INSTALL_FORGETS_ABOVE": "section_7_entries_behind_a_matching_snapshot_stay",
        "REMOVED_LEADER_STAYS": "thesis_4_2_2_a_removed_voter_leads_until_the_change_commits",
    }),
    "paxos:shared/rules_test": _rules(["paxos", "raft"], {
        "READ_WITHOUT_ROUND": "rule_7_read_waits_for_its_round",
        "READ_ROUND_REUSED": "rule_7_round_is_sent_after_the_read_came",
        "LEASE_SURVIVES_TRANSFER": "rule_7_lease_ends_with_the_transfer",
        "READ_BEFORE_BARRIER": "rule_7_read_waits_for_the_barrier",
        "READ_BEFORE_APPLIED": "rule_7_read_waits_until_applied",
        "LEASE_FROM_ANSWER": "rule_7_lease_counts_from_the_question",
        "LEASE_GRANT_FORGOTTEN": "rule_7_granter_waits",
        "LEASE_FORGOTTEN_AT_BOOT": "rule_7_granter_waits_after_its_restart",
        "LEASE_BACK_AFTER_TRANSFER": "rule_7_no_lease_after_a_failed_transfer",
        "LEASE_KEPT_OVER_STOP": "rule_7_lease_ends_when_the_clock_stood",
        "FRESH_WITHOUT_ROUND": "rule_7_stale_read_knows_its_age",
    }),
    "paxos:shared/swap_test": _rules(["paxos", "raft"], {
        "JOINT_OLD_ONLY": "the_old_voters_alone_decide_nothing",
        "JOINT_NEW_ONLY": "the_new_voters_alone_decide_nothing",
        "JOINT_AS_ONE_SET": "the_voters_that_stay_are_enough",
        "JOINT_FORGOTTEN_AT_BOOT": "a_restarted_replica_knows_both_sets",
        "SNAPSHOT_PROVES_LOG": "a_learner_reports_only_what_its_log_has_synced",
    }),
    "router:transaction/home/guests_test": [
        ("HOME_SKIPS_GUEST", "the_guests_behind_one_that_goes_back_go_back_too", "the pipeline has lost its order"),
    ],
    "router:transaction/home/handover_test": [
        ("HOME_TAKES_ANY_USER", "a_home_runs_nothing_for_a_user_that_it_lacks", "the script has read a forbidden key"),
    ],
    "router:transaction/home/origin_test": [
        ("HOME_IGNORES_RECALL", "a_home_that_reads_after_the_recall_commits_nothing", "the key has another count"),
        ("HOME_DROPS_REPLIES", "the_recall_brings_the_replies_that_were_lost", "the script has run twice"),
        ("HOME_HIDES_DOUBT", "the_recall_tells_an_outcome_that_the_home_does_not_know", "the script has run twice"),
        ("HOME_TAKES_OLD_HANDOVER", "a_handover_does_not_run_after_its_client_got_unknown", "the key has another count"),
        ("RECALL_IGNORES_REPLIES", "the_recall_brings_the_replies_that_were_lost", "the script has run twice"),
    ],
    "shard/store/log:log_test": [
        ("HASH_UNCHECKED", "read_notices_corruption", "== (TORC_DAMAGED)"),
        ("ROT_IS_TORN", "lost_and_misdirected_writes_are_damage", "== (TORC_DAMAGED)"),
        ("RECYCLED_UNCOPIED", "promise_of_an_accept_outlives_the_entry", "promise.round"),
    ],
    "shard/store/state:fetcher_test": [
        ("FETCH_MISSES_WRITE", "a_write_wins_over_a_fetch_in_flight", "actual=`old`"),
    ],
    "shard:node/lifecycle/births_test": [
        ("USED_REPLICA_BUILT", "an_id_used_by_another_incarnation_is_never_built", "!(runs(trio, other, 1))"),
    ],
    "shard:node/core/greeting_test": [
        ("NO_GREETING", "has_no_time_limit", "(trio_leader(trio, SHARD)) == (0)"),
        ("LINEAGE_UNCHECKED", "further_starts_do_not_hide_an_older_copy", "trio_fatal(trio, OLD) is null"),
        ("SEEN_FORGOTTEN", "a_restarted_peer_remembers_the_log", "trio_fatal(trio, OLD) is null"),
    ],
    "shard:node/node_test": [
        ("GREETING_REFUSED", "an_older_copy_of_the_disk_ends_the_node", "trio_fatal(trio, 3) is null"),
    ],
    "shard:node/core/confirm_test": [
        ("CONFIRM_AMNESIAC", "a_replica_with_a_damaged_log_confirms_nothing", ".replica) == (0)"),
    ],
    "shard:node/core/map_test": [
        ("OLD_MAP_TAKEN", "a_peers_map_is_looked_at", "version) == (known + 1)"),
    ],
    "shard:node/backup/backups_test": [
        ("BACKUP_CUTS_ROUND", "no_view_has_a_part_of_a_round", "the view has a part of a round"),
    ],
    "shard:node/health/room_test": [
        ("DELETES_REFUSED", "reads_and_deletes_go_on", "== (WIRE_DONE)"),
    ],
    "shard:node/repair/member_step_test": [
        ("MEMBERS_OF_OLD_MAP", "the_log_shuts_out_older_maps", "waits for a newer map"),
        ("JOINT_SKIPPED", "a_successor_takes_the_vote_of_its_predecessor", "no swap begins"),
        ("JOINT_ENDS_UNPROVEN", "a_successor_takes_the_vote_of_its_predecessor", "does not wait for the log"),
        ("JOINT_IGNORES_PLACES", "a_successor_replaces_the_voter_of_its_own_zone", "a zone gets two votes"),
    ],
    "shard:node/repair/log_test": [
        ("TRIM_BY_OWN_STATE", "a_large_log_keeps_what_no_majority_is_known_to_have", "a majority may lack"),
    ],
    "shard:node/groups/settle_test": [
        ("RECOVER_TIME_UNREPORTED", "the_leader_reports_its_vnodes_and_its_loss_after_step_3", "report->time_ms > 0"),
    ],
    "shard:node/recover/recover_test": [
        ("RECOVER_NOTE_FORGOTTEN", "stops_replicas", "!(trio_run_until_serving"),
    ],
    "shard:machine/expiry/expiry_test": [
        ("REMOVAL_BLIND", "removal_checks_again_at_apply", 'op_get("set")'),
        ("INDEX_ROW_KEPT", "removal_checks_again_at_apply", "fixture_space_count(&fixture, 'e')) == (1)"),
        ("ABSENT_BUT_STORED", "expired_keys_are_absent", "keep).kind) == (WIRE_RESULT_OK)"),
    ],
    "shard:machine/expiry/fields_test": [
        ("FIELD_EXPIRED_SEEN", "a_lock_keeps_a_field", "HGET h soon"),
        ("FIELD_EXPIRED_COUNTED", "a_read_waits_only_for_the_fields_that_it_sees", "HLEN h"),
        ("FIELD_CLOCK_NOT_MOVED", "a_read_waits_only_for_the_fields_that_it_sees", "HGET h soon"),
    ],
    "shard:machine/requests/ops_test": [
        ("APPEND_REFUSED", "append_and_set_range", "kind 7"),
        ("VERSION_SHARED", "later_operations_see_earlier_ones", ".version >"),
    ],
    "shard:machine/requests/long_strings_test": [
        ("LONG_STRING_LOSES_EXPIRY", "give_the_results_of_ordinary_strings", "expiries differ"),
    ],
    "shard:machine/requests/watched_test": [
        ("WATCH_IGNORES_SWAPS", "a_write_that_is_swapped_away_counts", "!(holds("),
    ],
    "shard:machine/requests/load_test": [
        ("STANDBY_LATE_LOAD_COUNTS", "only_the_present_loader_writes_and_not_into_a_history", "SHARD_LOAD_REPLACED"),
        ("STANDBY_REMOVES_EXPIRED", "expired_keys_go_only_after_the_promotion", "due_ms) == (0)"),
        ("STANDBY_VERSION_REUSED", "watch_sees_what_has_happened_between_two_pauses", "{c}expired"),
    ],
    "shard:machine/txn/txn_test": [
        ("TXN_LOCKS_UNSEEN", "locks_keep_others_away", "== (blocked)"),
        ("TXN_READS_UNLOCKED", "locks_keep_others_away", "== (TORC_BUSY)"),
        ("TXN_UNRECORDED", "the_commit_of_the_coordinator", "TXN_PREPARE_REFUSED"),
        ("LOCKED_EXPIRY_DUE", "a_locked_key_that_expires_waits_for_the_lock", "next_expiry_ms"),
        ("OVERDUE_KEY_SHARED", "no_new_reader_locks_a_key_that_is_due", "TXN_PREPARE_AGAIN"),
    ],
    "shard:machine/txn/passing_test": [
        ("ROUND_PASSED_BY_LATE", "a_read_passes_only_a_part_that_came_after_it", "misses a round"),
        ("ROUND_PASSED_BY_MANY", "a_read_of_two_keys_passes_no_part", "without the round"),
    ],
    "shard:machine/locks/stages_test": [
        ("PATTERN_LETS_EXPIRE", "no_key_of_a_pattern_expires_and_its_vnodes_stay", "the wrong keys have expired"),
        ("STAGE_COMMIT_UNCHECKED", "only_an_open_and_whole_stage_commits", "CHECK_FAILS"),
        ("STAGE_ENDS_PREPARED", "nothing_aborts_a_stage_after_the_vote", "== (WAITS)"),
        ("STAGE_NEVER_ABANDONED", "a_stage_is_abandoned_unless_it_is_renewed", "between) is null"),
        ("STAGE_IGNORES_SWAPS", "a_swap_of_databases_fails_the_commit", "CHECK_FAILS"),
    ],
    "shard:machine/requests/flush_test": [
        ("EXPIRED_KEY_COUNTED", "expired_keys_do_not_count", "the count is wrong"),
        ("FLUSHED_ROW_LISTED", "keys_go_at_once_and_all_their_rows_later", "a walk finds flushed keys"),
        ("FLUSH_MISSES_VNODE", "it_fails_without_one_of_its_vnodes", "the flush lacks a vnode"),
        ("FLUSH_PASSES_LOCKS", "it_waits_for_prepared_transactions", "the flush has passed a lock"),
        ("PURGE_FORGETS_LOCKED", "a_locked_row_keeps_its_mark", "a flushed key has come back"),
        ("PURGE_NOT_REPEATED", "a_second_flush_begins_the_purge_again", "flushed keys have come back"),
    ],
    "shard:machine/rows/changes_test": [
        ("VNODE_UNREPORTED", "a_vnode_that_is_handed_over_is_noted", "expected=`V `"),
    ],
    "shard:machine/vnodes/move_test": [
        ("SWAP_NOT_MOVED", "the_first_vnode_brings_the_table_of_databases", "the group misses the swap"),
        ("MOVE_CLOCK_LEFT", "late_retries_stay_too_late_after_a_move", "WIRE_TOO_LATE"),
        ("MOVE_RECORDS_LEFT", "records_move_with_their_vnode", "records_count) == (1)"),
    ],
    "shard:machine/vnodes/recover_test": [
        ("RECOVER_CLAIM_STAYS", "a_lost_vnode_is_leaving", "MOVE_LEAVING"),
        ("RECOVER_TABLES_DIFFER", "every_vnode_gets_the_table_with_the_most_swaps", "swaps) == (3)"),
    ],
    "shard:leader/clock_test": [
        ("SLOWER_OF_TWO_CLOCKS", "one_wrong_clock_does_not_move_the_time", "3 nodes, away"),
    ],
    "shard:leader/service_test": [
        ("EXPIRY_WITHOUT_TIME", "a_leader_without_the_time_refuses_only_expiries", "WIRE_TOO_EARLY"),
        ("DEPOSED_SAYS_NOT_LEADER", "losing_leadership_gives_up_what_is_pending", "WIRE_NO_ANSWER"),
        ("STALE_AGE_IGNORED", "stale_reads_have_a_bound", "it waits for a quorum"),
        ("RECOVER_MOVES_GO_ON", "a_later_run_finds_the_rows_of_lost_vnodes", "the rows are deleted"),
        ("RECOVER_UNACKNOWLEDGED", "a_lost_commit_is_acknowledged_only_during_the_drain", "ACKNOWLEDGE]) == (1)"),
        ("RECOVER_UNDRAINED", "a_shard_reports_when_its_prepared_attempts_have_ended", "== (TORC_BUSY)"),
        ("RECOVER_SERVES_EARLY", "a_forced_shard_serves_only_after_recover", "WIRE_BUSY"),
    ],
    "shard:leader/transactions_test": [
        ("TXN_NOT_RECOVERED", "the_next_leader_goes_on", "fixture_read"),
        ("TXN_HALF", "a_request_of_two_groups", "lacks the value"),
        ("SWAP_BETWEEN_PARTS", "a_swap_between_the_parts_splits_no_transaction", "group 2 lacks the value"),
    ],
    "shard:leader/moves_test": [
        ("MOVE_OPEN_UNNAMED", "the_last_write_before_the_seal_arrives", "a write is lost"),
        ("MOVE_OLD_ANSWER_COUNTS", "a_late_refusal_of_an_earlier_copy_makes_no_second_owner", "two owners"),
        ("MOVE_ON_REMAINS", "a_key_that_is_deleted_between_two_copies_stays_deleted", "the deleted key is back"),
        ("MOVE_COPIES_ALIKE", "a_key_that_is_deleted_between_two_copies_stays_deleted", "the deleted key is back"),
        ("MOVE_ROW_LOST", "the_last_write_before_the_seal_arrives", "a write is lost"),
    ],
    "shard/move:changes_test": [
        ("MOVE_CHANGE_FORGOTTEN", "a_key_that_is_written_again_is_sent_again", "next_is(changes"),
    ],
    "shard/txn:coordinator_test": [
        ("TXN_ABORT_SAID_EARLY", "a_transaction_commits", "TXN_DECISION_NONE"),
        ("TXN_FORGOTTEN_EARLY", "a_transaction_commits", "TXN_SEND_COMMIT"),
    ],
    "lib/collection:long_string_test": [
        ("LONG_STRING_ONE_BLOCK", "a_search_reads_the_pieces_of_at_most_two_blocks", "stored.trouble"),
    ],
    "lib/collection:elements_test": [
        ("CURSOR_AMID_HASH", "a_scan_passes_two_names_with_the_same_hash", "the scan repeats a name"),
    ],
    "ring/plan/nodes:repair_test": [
        ("REPAIR_ANYWHERE", "a_dead_host_is_not_rebuilt_on_the_others", "cluster_repair_plan"),
        ("ZONES_UNCOUNTED", "a_dead_zone_is_not_rebuilt_in_the_others", "one zone gets a majority"),
    ],
    "ring/cluster:nodes_test": [
        ("HEIR_TAKES_ALL", "an_heir_gets_only_the_replicas_that_fit", "is not null"),
    ],
    "router:connection/unread_replies_test": [
        ("STALLED_NOT_READ", "a_client_that_receives_nothing_may_send_more", "!(silent.paused)"),
    ],
    "router:command/cluster/port_test": [
        ("PIPELINE_OVERTAKES", "a_write_does_not_overtake_one_on_another_shard", "the second write is visible first"),
    ],
    "router:courier/group_test": [
        ("RESTAMPED", "copies_keep_their_last_time_when_the_clock_jumps", "outlives the record"),
    ],
    "router:courier/refusal_test": [
        ("READ_UNKNOWN", "a_read_beside_an_unknown_write_has_done_nothing", "the read is told as unknown"),
    ],
    "router:courier/settled_test": [
        ("SETTLED_IS_PLAIN_CLOCK", "a_locked_key_is_not_settled", "MGET has seen half of MSET"),
        ("SETTLED_HEARD_LATE", "a_clock_from_between_two_reads_does_not_count", "the script has seen half of MSET"),
        ("SETTLED_OVER_ARRIVAL", "old_versions_of_another_database_do_not_count", "the script has seen two databases"),
    ],
    "router:courier/split_read_test": [
        ("READ_CONFIRMS_ONE_GROUP", "sees_no_half_of_a_transaction", "MGET has seen half of MSET"),
    ],
    "router:transaction/state/workspace_test": [
        ("SECOND_READ_TRUSTED", "a_second_read_must_find_the_first_version", "!(router_workspace_fill"),
    ],
    "router:transaction/state/ranges_test": [
        ("RANGES_READ_OVER_CHANGES", "they_act_like_a_plain_string", "a read has undone a write"),
    ],
    "router:transaction/run/ranges_ahead_test": [
        ("RANGES_MIX_VERSIONS", "a_transaction_sees_one_version", "the script has seen two versions"),
    ],
    "router:transaction/attempt_test": [
        ("PATTERN_LOSS_UNSEEN", "a_script_that_has_lost_its_lock_runs_again", ":1|"),
        ("WATCH_IGNORES_BATCH", "a_write_in_the_same_batch_breaks_a_watch", "GET stock|: $2|-1|"),
        ("RERUN_AFTER_UNKNOWN", "a_commit_with_an_unknown_outcome_is_not_run_again", "GET n|: $1|2|"),
    ],
    "router:transaction/commit/staging_test": [
        ("STAGE_GARBAGE_FIRST", "a_collection_takes_several_parts", "SHARD_PAGE_SPACE"),
        ("STAGE_RELEASES_EARLY", "no_read_finds_a_part_of_a_collection", "the list lacks pages"),
    ],
    "router:transaction/run/fields_test": [
        ("FIELD_COMMIT_UNTIMED", "a_script_does_not_revive_a_field", ": *1|:1|"),
    ],
    "router:transaction/blocking/waiters_test": [
        ("NULL_WITHOUT_TRY", "a_pop_that_reaches_no_shard_is_an_error", ": *-1|"),
        ("NULL_AMID_POP", "a_pop_under_way_outlasts_the_timeout", ": *-1|"),
    ],
    "shard:machine/state/names_test": [
        ("INDEX_MISSES_WRITES", "only_new_and_deleted_keys_under_the_prefix_change_the_index", "0 rows, not 15"),
        ("INDEX_AHEAD_OF_FILL", "keys_that_are_written_ahead_of_the_fill_get_one_row", "the sums count other rows"),
        ("INDEX_USED_UNFILLED", "scans_walk_until_the_fill_has_ended", "has found 0 keys, not 10"),
        ("INDEX_FILL_SPLITS_TOKEN", "a_step_takes_a_name_in_all_databases", "the sums count other rows"),
        ("INDEX_REMOVAL_NEVER_RETURNS", "dropped_indexes_leave_nothing_and_spare_the_others", "60 rows, not 30"),
    ],
    "router:cache/cache_test": [
        ("OLD_MISS_SHARED", "a_read_joins_only_a_miss_within_its_bound", ": $1|1|"),
        ("MISS_OUTLIVES_CHANGE", "an_answer_that_a_report_has_overtaken_is_not_kept", "GET k|: $1|1|"),
        ("ANY_STATE_CACHED", "the_answer_of_a_follower_that_is_behind_the_reports_is_not_used", "GET k|: $1|1|"),
    ],
    "router:cache/feed_test": [
        ("REPORT_GAP_IGNORED", "the_next_report_shows_a_gap", "to : \n"),
        ("NEW_CHAIN_UNTOLD", "a_renewal_shows_that_the_last_report_was_lost", "to : \n"),
        ("SILENCE_UNTOLD", "clients_forget_when_a_shard_is_silent", "to : \n"),
    ],
    "router:cache/tracking_test": [
        ("SCRIPT_TRACKS_LATE", "a_script_tracks_a_key_from_its_read_on", "to : _|\n"),
    ],
    "admin/services/standby:loader_test": [
        ("STANDBY_PROMOTED_MID_LOAD", "a_damaged_spool_gives_way_to_the_archive", "admin_loader_open"),
        ("STANDBY_ID_REUSED", "promotion_waits_until_the_clocks_have_passed_the_source", "can reuse an id"),
    ],
    "admin/client/recovery:verdict_test": [
        ("RECOVER_OLDER_UNLISTED", "a_copy_that_a_later_owner_has_outdated_is_listed", "== (is_listed)"),
        ("RECOVER_LIST_IN_TOOL", "vnodes_of_an_unfinished_run_stay_listed", "== (is_listed)"),
    ],
}

# The bugs that no test catches, and why they do not break safety.
UNCAUGHT = {
    "TXN_ROOM_UNHEARD": "the transaction only waits longer, until something else gives its leader a turn",
    "MOVE_OLD_COPY_UNANSWERED": "the source waits for an answer; its vnode stays sealed, with all rows and no second owner",
}
