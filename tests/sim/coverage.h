/*
 * tests/sim/coverage -- the coverage table: how often each kind of fault and each rare path
 * happened in a batch of seeds. A checker proves nothing about a path that no run takes.
 */
#ifndef TORC_TESTS_SIM_COVERAGE_H
#define TORC_TESTS_SIM_COVERAGE_H

#include <stdint.h>

#include "tests/sim/fault_kinds.h"

/* How many seeds a batch may have while a row of the table is still zero. A batch with as many
 * seeds or more then fails. */
enum sim_need {
    SIM_FREE = 0,  /* false: any number. */
    SIM_SMOKE = 1, /* true: 200. */
    SIM_BATCH = 2, /* 1,000. */
    /* Added to one of these: only batches with that --consensus have to take the path. */
    SIM_OF_PAXOS = 4,
    SIM_OF_RAFT = 8,
    /* Batches with --recover have to take these paths, and no others. */
    SIM_OF_RECOVER = 16,
    SIM_RECOVER = SIM_BATCH | SIM_OF_RECOVER,
    /* The same for batches with --collections, from 40 seeds on. */
    SIM_COLLECTIONS = 32,
    /* Batches with both --collections and --long also have to take these, from 40 or 1,000 seeds on. */
    SIM_LONG = 64,
    SIM_LONG_BATCH = SIM_LONG | SIM_BATCH,
    SIM_OF_CACHES =
        128, /* Batches with --caches have to take these paths, and no others, from 40 seeds on. */
    SIM_OF_HISTORY = 256,   /* The same for batches with --history. */
    SIM_OF_ORDERS = 512,    /* The same for batches with --orders, from 200 seeds on. */
    SIM_OF_OLD_LOGS = 1024, /* The same for batches with --old-logs, from 40 seeds on. */
    SIM_ROUNDS =
        4096, /* The same for batches with --rounds and no other scenario, from 40 seeds on. */
    SIM_HOT_KEYS = 8192,     /* The same for batches with --hot-keys, from 40 seeds on. */
    SIM_OF_MESSAGES = 16384, /* The same for batches with --messages. */
    SIM_LOST_DISKS = 32768,  /* The same for batches with --lost-disks, from 8 seeds on. */
};

/* Three rows for each step of a vnode's way to another group. They count nodes that died during
 * that step: the leader of the group that gives the vnode away, the leader of the group that takes
 * it, and any follower in one of the two. check_moves.c relies on their order. */
#define SIM_DEATHS_LIST(X, step, need)                                                             \
    X(source_died_##step, need)                                                                    \
    X(destination_died_##step, need)                                                               \
    X(follower_died_##step, need)

/* Two rows for each step of a change of members, and of the installation of a snapshot. They count
 * deaths of the group's leader, and of another member: during an installation, the one that installs. */
#define SIM_REPAIR_DEATHS_LIST(X, step, need)                                                      \
    X(leader_died_##step, need)                                                                    \
    X(member_died_##step, need)

/* Two rows for each step of a recovery (enum admin_recover_step), in which the tool or a survivor was
 * killed. fault_recover.c relies on their order. */
#define SIM_RECOVER_DEATHS_LIST(X, step)                                                           \
    X(tool_died_##step, SIM_RECOVER)                                                               \
    X(survivor_died_##step, SIM_RECOVER)

#define SIM_COVERAGE_LIST(X)                                                                       \
    SIM_FAULT_LIST(X)                                                                              \
    /* Messages between nodes and routers. */                                                      \
    X(messages, true)                                                                              \
    X(messages_delivered, true)                                                                    \
    X(messages_with_operations, true) /* Delivered, with requests or entries. */                   \
    X(messages_lost, true)                                                                         \
    X(messages_refused, true) /* Repeated, or meant for an earlier life of the receiver. */        \
    /* Faults in detail. */                                                                        \
    X(deaths, true)             /* Nodes that died, for any reason. */                             \
    X(crashes_in_a_write, true) /* A crash interrupted an append to the log. */                    \
    X(sectors_lost, true)       /* Unsynced sectors that a power loss dropped. */                  \
    X(sectors_torn, true) /* Power losses that dropped some unsynced sectors and kept others. */   \
    X(chains, true)                                                                                \
    X(rings, true)                                                                                 \
    X(bridges, true)                                                                               \
    X(stars, true)                                                                                 \
    X(leaders_alone, true)                                                                         \
    X(leaders_mute, true)       /* No other node hears the leader. */                              \
    X(leaders_deaf, true)       /* The leader hears nobody. */                                     \
    X(leaders_with_one, true)   /* The leader and one follower hear each other. */                 \
    X(successions_judged, true) /* Elections after a candidate's death that had to succeed. */     \
    X(crashes_at_a_disk_step, true)                                                                \
    X(crashes_when_synced, true)  /* The log was synced, and the node had not learned it. */       \
    X(crashes_when_told, true)    /* The node had learned it, and had not acted on it. */          \
    X(crashes_when_applied, true) /* The state was written, and nothing was sent. */               \
    X(crashes_when_sending, true) /* Some messages of the turn were sent. */                       \
    X(ended_by_disk_errors, true)                                                                  \
    X(ended_by_full_logs, false)                                                                   \
    X(ended_by_damaged_rows, false)                                                                \
    X(damaged_logs, true)          /* Logs that refuse to open. */                                 \
    X(damaged_replicas, SIM_BATCH) /* Replicas that found their part of the log damaged. */        \
    X(damaged_states, SIM_BATCH)   /* States that refuse to open. */                               \
    X(lost_tails_noticed, false)   /* The log lost its newest batches; peers noticed. */           \
    X(lost_tails_unknown, false)   /* ... no peer could know: the node stays away. */              \
    X(lost_drops_noticed, false)   /* ... a deleted replica is back without its rows. */           \
    X(state_batches_lost, true)    /* Unflushed batches of the state that a crash dropped. */      \
    X(stalls, true)                /* Decided entries had to wait for a busy state. */             \
    X(dropped_deletes, true)       /* A new row was deleted before it reached the store. */        \
    X(filtered_gets, true)         /* The filter of new keys answered a get. */                    \
    X(filter_overflows, true)                                                                      \
    X(old_copies_refused, true)                                                                    \
    X(old_copies_grown, SIM_BATCH)   /* A copy's log outgrew all that peers had seen. */           \
    X(incarnations_taken, SIM_BATCH) /* A node's own disk came back after its copy. */             \
    X(second_inits_refused, true)    /* A wiped node refused to become a second cluster. */        \
    X(levels_raised, SIM_SMOKE | SIM_OF_PAXOS)                                                     \
    /* The logs of an old release. */                                                              \
    X(old_entries, SIM_OF_OLD_LOGS)                                                                \
    X(old_swaps, false)                                                                            \
    X(old_collections_written, false)                                                              \
    X(old_levels_raised, SIM_OF_OLD_LOGS) /* From one old level to another. */                     \
    X(old_replicas_behind, SIM_OF_OLD_LOGS)                                                        \
    X(old_tails_undecided, SIM_OF_OLD_LOGS)                                                        \
    X(old_transactions_prepared, SIM_OF_OLD_LOGS)                                                  \
    X(old_commands_refused, SIM_OF_OLD_LOGS) /* A router has asked for the upgrade. */             \
    X(old_moves_under_way, SIM_OF_OLD_LOGS)                                                        \
    /* Calls of the drivers that are not part of every turn. */                                    \
    X(node_stops, true)        /* Planned stops that ended with an exit. */                        \
    X(node_stops_judged, true) /* The node led a group when it got the signal. */                  \
    X(node_stops_timed_out, false)                                                                 \
    X(machines_frozen, true)     /* The monotonic clock stood still during a pause. */             \
    X(clock_stops_noticed, true) /* Also by mistake, as when a wall clock jumps. */                \
    X(long_node_turns, true)                                                                       \
    X(routes_closed, true)    /* An answer found that its receiver had exited. */                  \
    X(routes_broken, true)    /* A partition ended the connection of a router that lives on. */    \
    X(settings_applied, true) /* A running node took changed settings. */                          \
    X(access_records_stored, true)                                                                 \
    X(access_records_loaded, true) /* A starting node found one in its file. */                    \
    X(keys_refused, true)                                                                          \
    X(router_stops, true) /* Planned stops that answered all commands that had begun. */           \
    X(router_stops_timed_out, false)                                                               \
    X(libraries_closed, true)                                                                      \
    X(commands_not_begun, true) /* Such a stop or close says that they had no effect. */           \
    X(long_router_turns, true)                                                                     \
    X(routers_paused, true)                                                                        \
    X(clients_gone, true)   /* The router ran the remaining commands of a client that had quit. */ \
    X(reads_limited, false) /* The router left bytes in a socket. Needs --overload. */             \
    X(answers_not_admitted, true) /* They came on the connection to another node. */               \
    /* Consensus. */                                                                               \
    X(group_messages, true) /* One message between nodes may carry many. */                        \
    X(elections, true)                                                                             \
    X(elections_won, true)                                                                         \
    X(stepped_down, true)                                                                          \
    X(canvasses_refused, true)                   /* Peers refused a vote before the election. */   \
    X(adopted_foreign, SIM_SMOKE | SIM_OF_PAXOS) /* A value that the leader lacked. */             \
    X(holes_filled, SIM_SMOKE | SIM_OF_PAXOS)                                                      \
    X(generation_mismatches, SIM_SMOKE | SIM_OF_PAXOS)                                             \
    X(learned_over_another, SIM_SMOKE | SIM_OF_PAXOS) /* A chosen value replaced one. */           \
    X(slots_learned, true)                                                                         \
    X(slots_from_the_log, true) /* Entries that were sent after they had left memory. */           \
    X(slots_sent_again, true)                                                                      \
    X(entries_voided, SIM_BATCH | SIM_OF_PAXOS)                                                    \
    X(votes_judged, SIM_SMOKE | SIM_OF_RAFT)           /* Compared with the voter's log. */        \
    X(terms_with_old_entries, SIM_SMOKE | SIM_OF_RAFT) /* Undecided ones of earlier terms. */      \
    X(appends_refused, SIM_SMOKE | SIM_OF_RAFT)        /* The logs did not match. */               \
    X(entries_truncated, SIM_SMOKE | SIM_OF_RAFT)                                                  \
    X(snapshots_in_conflict, SIM_FREE) /* Raft: the log had another entry there. */                \
    /* Entries that did not wait for the last one, in runs with the product's entries_max. */      \
    X(entries_overlapping, true)                                                                   \
    X(overlapping_with_txn, true)    /* They had a step of a transaction. */                       \
    X(overlapping_a_move, SIM_BATCH) /* They had writes, and the last one a step of a move. */     \
    X(stale_messages, true)                                                                        \
    X(leases_held, true)                                                                           \
    X(lease_waits, true)                                                                           \
    X(lease_waits_of_restart, true)                                                                \
    X(refused_foreign, true)                                                                       \
    X(refused_repeated, true)                                                                      \
    X(refused_replica, true)                                                                       \
    X(torn_batches, true)           /* Incomplete batches that a recovery dropped. */              \
    X(messages_written_again, true) /* Messages that were decoded and encoded for comparison. */   \
    /* Vnodes that move. */                                                                        \
    X(owners_seen, true)                                                                           \
    X(copies_begun, true)                                                                          \
    X(copies_sealed, true)                                                                         \
    X(copies_activated, true)                                                                      \
    X(copies_refused, SIM_BATCH)                                                                   \
    X(copies_given_up, true)                                                                       \
    X(leaders_lost_copying, true) /* The source's leader changed before the seal. */               \
    X(leaders_lost_sealed, true)  /* ... after the seal. */                                        \
    X(leaders_lost_taking, true)  /* The destination's leader changed before the last chunks. */   \
    X(leaders_lost_finishing, SIM_BATCH) /* ... during the last chunks. */                         \
    X(leaders_lost_deleting, SIM_BATCH)  /* A leader changed during a deletion. */                 \
    SIM_DEATHS_LIST(X, receiving, true)                                                            \
    SIM_DEATHS_LIST(X, copying, true)                                                              \
    SIM_DEATHS_LIST(X, sealed, true)                                                               \
    SIM_DEATHS_LIST(X, finishing, true)                                                            \
    SIM_DEATHS_LIST(X, activated, true)                                                            \
    SIM_DEATHS_LIST(X, refused, true)                                                              \
    SIM_DEATHS_LIST(X, leaving, true)                                                              \
    X(handovers_compared, true) /* Vnodes whose new rows equal the old ones. */                    \
    X(letters_judged, true) /* Answers about copies that were compared with the group's log. */    \
    X(records_moved, true)  /* Request records that came with a vnode. */                          \
    X(moves_paused, true)                                                                          \
    X(groups_added, true)                                                                          \
    X(groups_removed, SIM_BATCH)                                                                   \
    X(replicas_dropped, SIM_BATCH) /* Nodes deleted a replica. */                                  \
    X(maps_taken, true)                                                                            \
    /* Members and snapshots. */                                                                   \
    X(changes_proposed, true)                                                                      \
    X(swaps_begun, true)                                                                           \
    X(swaps_undone, SIM_BATCH)                                                                     \
    X(changes_adopted, true)   /* A later leader proposed them again. */                           \
    X(node_replacements, true) /* The operator asked for them. */                                  \
    X(nodes_left, true)                                                                            \
    X(successors_in_place, true) /* A node built its second replica of a group. */                 \
    X(snapshots_installed, true)                                                                   \
    X(states_overwritten, true) /* The replica had a state before. */                              \
    X(resting_turns, true)                                                                         \
    SIM_REPAIR_DEATHS_LIST(X, ordered, true)                                                       \
    SIM_REPAIR_DEATHS_LIST(X, proposed, true)                                                      \
    SIM_REPAIR_DEATHS_LIST(X, learning, true)                                                      \
    SIM_REPAIR_DEATHS_LIST(X, swapping, true)                                                      \
    SIM_REPAIR_DEATHS_LIST(X, promoted, true)                                                      \
    SIM_REPAIR_DEATHS_LIST(X, removed, true)                                                       \
    SIM_REPAIR_DEATHS_LIST(X, marking, SIM_FREE)                                                   \
    SIM_REPAIR_DEATHS_LIST(X, clearing, SIM_BATCH)                                                 \
    SIM_REPAIR_DEATHS_LIST(X, pulling, true)                                                       \
    SIM_REPAIR_DEATHS_LIST(X, flushing, true)                                                      \
    X(lost_disk_runs, SIM_LOST_DISKS)                                                              \
    X(second_losses, SIM_LOST_DISKS) /* A node lost a voter after another node's were rebuilt. */  \
    X(second_nodes_lost, SIM_LOST_DISKS) /* It lost its whole disk. */                             \
    /* Recoveries from a lost majority. */                                                         \
    X(losses, SIM_RECOVER)                                                                         \
    X(lost_in_move, SIM_RECOVER) /* The group was taking a copy of a vnode. */                     \
    X(lost_in_seal, SIM_RECOVER) /* It had sealed a vnode. */                                      \
    X(lost_in_transaction, SIM_RECOVER)                                                            \
    X(lost_in_snapshot, SIM_RECOVER)                                                               \
    X(lost_in_change, SIM_RECOVER) /* A change of members. */                                      \
    X(runs_done, SIM_RECOVER)      /* Runs of `torc-admin recover`. */                             \
    X(runs_refused, SIM_RECOVER)                                                                   \
    X(runs_failed, SIM_RECOVER) /* Mostly for a later run. */                                      \
    X(runs_given_up, false)     /* A step took too long. */                                        \
    X(second_tools, SIM_RECOVER)                                                                   \
    X(survivors_lost, SIM_RECOVER)                                                                 \
    X(crashes_at_a_note, SIM_RECOVER)                                                              \
    SIM_RECOVER_DEATHS_LIST(X, fence)                                                              \
    SIM_RECOVER_DEATHS_LIST(X, choose)                                                             \
    SIM_RECOVER_DEATHS_LIST(X, force)                                                              \
    SIM_RECOVER_DEATHS_LIST(X, elect)                                                              \
    SIM_RECOVER_DEATHS_LIST(X, members)                                                            \
    SIM_RECOVER_DEATHS_LIST(X, drain)                                                              \
    SIM_RECOVER_DEATHS_LIST(X, settle)                                                             \
    SIM_RECOVER_DEATHS_LIST(X, open)                                                               \
    SIM_RECOVER_DEATHS_LIST(X, spread)                                                             \
    X(recoveries, SIM_RECOVER) /* They have ended. */                                              \
    X(placements_forced, SIM_RECOVER)                                                              \
    X(placements_spared, SIM_RECOVER)   /* Group 0 kept its majority. */                           \
    X(shards_spared, SIM_RECOVER)       /* Some shard did. */                                      \
    X(shards_without_time, SIM_RECOVER) /* Mostly because they began empty. */                     \
    X(vnodes_listed, SIM_RECOVER)                                                                  \
    X(writes_lost_late, SIM_RECOVER)   /* They ended after a reported time. */                     \
    X(writes_lost_listed, SIM_RECOVER) /* Only the list of vnodes allows their loss. */            \
    X(writes_in_recovery, SIM_RECOVER) /* Acknowledged between the loss and the opening. */        \
    X(tables_compared, SIM_RECOVER)                                                                \
    X(groups_regrown, SIM_RECOVER) /* Runs in which all forced groups got three replicas again. */ \
    X(returns_in_recovery, SIM_RECOVER) /* Lost nodes return. */                                   \
    X(returns_together, SIM_RECOVER)                                                               \
    X(left_out_votes, SIM_RECOVER) /* Messages of consensus from such nodes. */                    \
    X(nodes_retired, SIM_RECOVER)                                                                  \
    /* Transactions over RESP (jobs/). */                                                          \
    X(atomic_done, true)   /* EXEC, scripts, and commands on several keys. */                      \
    X(atomic_spread, true) /* ... whose keys belonged to several groups. */                        \
    X(atomic_nothing_done, true)                                                                   \
    X(atomic_unknown, true)                                                                        \
    X(scripts, true)                                                                               \
    X(scripts_undeclared, true) /* They use keys that they do not declare. */                      \
    X(watches_held, true)                                                                          \
    X(watches_broken, true)                                                                        \
    X(watches_judged, true) /* EXECs that had to fail. */                                          \
    X(bank_audits, true)                                                                           \
    X(list_transactions, true)                                                                     \
    X(skew_counts, true)                                                                           \
    X(hot_increments, true)                                                                        \
    X(hot_scripts_at_rest, true)                                                                   \
    X(reservations_orphaned, SIM_BATCH) /* Their router was killed. */                             \
    X(model_transactions, true)                                                                    \
    X(model_walks, true)       /* KEYS and DBSIZE right after a commit. */                         \
    X(range_audits, SIM_BATCH) /* Snapshots of the strings of jobs/ranges.c. */                    \
    X(listings_judged, true)                                                                       \
    X(databases_flushed, true)                                                                     \
    X(databases_swapped, true)                                                                     \
    X(swaps_judged, SIM_BATCH) /* EXECs that had to fail, since databases were swapped. */         \
    X(expiries_judged, true)   /* Readers that found a key of jobs/expiring.c gone. */             \
    /* Runs with --collections. */                                                                 \
    X(collection_steps, SIM_COLLECTIONS)                                                           \
    X(families_judged, SIM_COLLECTIONS)                                                            \
    X(families_undecided, false)                                                                   \
    X(field_expiries_judged, SIM_COLLECTIONS) /* Readers found a batch of jobs/fields.c gone. */   \
    X(items_delivered, SIM_COLLECTIONS)                                                            \
    X(waiters_woken, SIM_COLLECTIONS)                                                              \
    X(pages_checked, SIM_COLLECTIONS)                                                              \
    X(deep_pages_checked, SIM_COLLECTIONS) /* Two levels above the leaves, or more. */             \
    X(field_times_checked, SIM_COLLECTIONS)                                                        \
    X(pages_moved, SIM_COLLECTIONS)                                                                \
    /* Runs with --caches. */                                                                      \
    X(points_checked, SIM_OF_HISTORY)                                                              \
    X(points_incomplete, SIM_OF_HISTORY)                                                           \
    X(points_with_overlay, SIM_OF_HISTORY)                                                         \
    X(backups_checked, SIM_OF_HISTORY)                                                             \
    X(backups_with_overlay, SIM_OF_HISTORY)                                                        \
    X(points_amid_a_handover, false)                                                               \
    X(points_after_recovery, false)                                                                \
    X(history_gaps, SIM_OF_HISTORY)                                                                \
    X(histories_continued, SIM_OF_HISTORY) /* In the archive of an ended one. */                   \
    X(recorders_killed, SIM_OF_HISTORY)                                                            \
    X(recorders_overtaken, SIM_OF_HISTORY)                                                         \
    X(archive_failures, SIM_OF_HISTORY)                                                            \
    X(archive_late_writes, SIM_OF_HISTORY)                                                         \
    X(stale_reads_judged, SIM_OF_CACHES) /* They have missed an acknowledged write. */             \
    X(keys_invalidated, SIM_OF_CACHES)                                                             \
    X(caches_forgotten, SIM_OF_CACHES)                                                             \
    /* Runs with --messages. */                                                                    \
    X(arrivals_judged, SIM_OF_MESSAGES)                                                            \
    X(events_delivered, SIM_OF_MESSAGES)                                                           \
    X(expiries_delivered, SIM_OF_MESSAGES)                                                         \
    X(library_events, SIM_OF_MESSAGES)                                                             \
    X(unanswered_commits_judged, SIM_OF_MESSAGES) /* They have taken effect. */                    \
    X(subscribers_closed, SIM_OF_MESSAGES)                                                         \
    X(planned_runs, SIM_OF_MESSAGES)                                                               \
    /* Runs with --long. */                                                                        \
    X(long_runs, SIM_LONG)                                                                         \
    X(long_commits, SIM_LONG)                                                                      \
    X(long_commits_spread, SIM_LONG) /* Sent with several stages. */                               \
    X(long_commits_refused, SIM_LONG_BATCH)                                                        \
    X(parts_staged, SIM_LONG)                                                                      \
    X(parts_locking, SIM_LONG)    /* Before a run. */                                              \
    X(parts_continuing, SIM_LONG) /* With further pages of a collection. */                        \
    X(parts_in_conflict, SIM_LONG)                                                                 \
    X(parts_giving_way, SIM_LONG)                                                                  \
    X(parts_moved, SIM_LONG_BATCH) /* One of their vnodes had moved. */                            \
    X(stages_abandoned, SIM_LONG_BATCH)                                                            \
    X(restarts_with_stages, SIM_LONG_BATCH)                                                        \
    X(snapshots_with_stages, SIM_LONG_BATCH)                                                       \
    X(leaders_stalled, SIM_LONG_BATCH)                                                             \
    X(holds_put_off, SIM_LONG) /* A backup met a commit. */                                        \
    X(walks_judged, SIM_LONG)                                                                      \
    X(sets_scanned, SIM_LONG)                                                                      \
    /* Rounds. */                                                                                  \
    X(round_runs, SIM_ROUNDS) /* Runs with --rounds. */                                            \
    X(rounds_placed, SIM_ROUNDS)                                                                   \
    X(rounds_with_cuts, SIM_ROUNDS)                                                                \
    X(rounds_dropped, SIM_ROUNDS)            /* They had a part, and got no place. */              \
    X(rounds_denied, SIM_ROUNDS)             /* The ordering group has logged that. */             \
    X(rounds_overdue, SIM_ROUNDS)            /* The ordering group has sent their list. */         \
    X(rounds_in_several_entries, SIM_ROUNDS) /* An entry was full amid a part. */                  \
    X(parts_sharing_keys, SIM_ROUNDS)                                                              \
    X(parts_of_two_orderers, SIM_ROUNDS)     /* In one group at once. */                           \
    X(parts_run_by_other_rounds, SIM_ROUNDS) /* By the list of a later round. */                   \
    X(parts_run_late, false)                 /* Too late for a record of the results. */           \
    X(writes_passing_parts, SIM_ROUNDS)                                                            \
    X(requests_sent_to_rounds, SIM_ROUNDS)                                                         \
    X(routers_died_in_rounds, SIM_ROUNDS)                                                          \
    X(routers_paused_in_rounds, SIM_ROUNDS)                                                        \
    X(leaders_died_in_rounds, SIM_ROUNDS)                                                          \
    X(orderers_removed, false)                                                                     \
    /* Hot keys. */                                                                                \
    X(hot_key_runs, SIM_HOT_KEYS) /* Runs with --hot-keys. */                                      \
    X(transactions_handed_over, SIM_HOT_KEYS)                                                      \
    X(transactions_taken_over, SIM_HOT_KEYS)                                                       \
    X(handovers_recalled, SIM_HOT_KEYS)                                                            \
    X(routers_died_in_handovers, SIM_HOT_KEYS)                                                     \
    X(routers_paused_in_handovers, SIM_HOT_KEYS)                                                   \
    /* Requests. */                                                                                \
    X(answered_from_records, true)                                                                 \
    X(late_copies_refused, true)                                                                   \
    X(requests_executed, true)                                                                     \
    X(effects_summed, true)  /* Counters compared with the executed sums. */                       \
    X(effects_unsure, false) /* Counters that had lost a record before. */                         \
    X(copies_sent, true)                                                                           \
    X(probes, true)       /* Routers asked who leads a group. */                                   \
    X(leaders_lost, true) /* Routers found another leader than they knew. */                       \
    X(leader_changes, true)                                                                        \
    X(learned_values, true)                                                                        \
    X(loads, true)                                                                                 \
    X(load_entries, true)                                                                          \
    X(trims, true)                                                                                 \
    X(segments_recycled, true)                                                                     \
    X(copies_of_requests, true)                                                                    \
    X(answers_from_records, true)                                                                  \
    X(connections_paused, true)                                                                    \
    X(answered, true)                                                                              \
    X(nothing_done, true)                                                                          \
    X(unknown, true)                                                                               \
    X(refused, false)                                                                              \
    X(read_only, false) /* Refused because disks are nearly full. */                               \
    X(not_leader, true)                                                                            \
    X(busy_answers, true)                                                                          \
    X(turns_full, false) /* Turns that reached their limit of work. */                             \
    X(moved_answers, false)                                                                        \
    X(library_replies, true)                                                                       \
    X(transactions, true)                                                                          \
    X(spread_transactions, true) /* Transactions over several groups. */                           \
    X(spread_done, true)                                                                           \
    X(spread_refused, true)                                                                        \
    X(checks_failed, true)                                                                         \
    X(stale_reads, true)                                                                           \
    X(own_answers, true)                                                                           \
    X(expired_reads, true)                                                                         \
    X(reads_checked, true)                                                                         \
    X(reads_confirmed, true)                                                                       \
    X(reads_unconfirmed, true)                                                                     \
    X(reads_second_rounds, true)                                                                   \
    X(claims_of_the_deposed, SIM_BATCH) /* No router may use these answers. */                     \
    X(claims_amid_a_change, SIM_BATCH)                                                             \
    X(orders_given, SIM_OF_ORDERS)                                                                 \
    X(orders_extended, SIM_OF_ORDERS)                                                              \
    X(grows_done, SIM_OF_ORDERS)                                                                   \
    X(shrinks_done, SIM_OF_ORDERS)                                                                 \
    X(replaces_done, SIM_OF_ORDERS)                                                                \
    X(orders_taken_back, SIM_OF_ORDERS)                                                            \
    X(machines_died_swapping, SIM_OF_ORDERS) /* With both the joining and the leaving voter. */    \
    X(machines_died, SIM_OF_ORDERS)                                                                \
    X(cancels_at_nodes, SIM_OF_ORDERS)                                                             \
    X(cancels_at_add_shards, SIM_OF_ORDERS)                                                        \
    X(cancels_at_early_replicas, SIM_OF_ORDERS)                                                    \
    X(cancels_at_vnodes, SIM_OF_ORDERS)                                                            \
    X(cancels_at_remove_shards, SIM_OF_ORDERS)                                                     \
    X(cancels_at_late_replicas, SIM_OF_ORDERS)                                                     \
    X(cancels_at_leaders, SIM_OF_ORDERS)                                                           \
    X(cancels_at_remove_nodes, SIM_OF_ORDERS)                                                      \
    X(states_compared, true)                                                                       \
    X(read_together, true)          /* MGET. */                                                    \
    X(written_together, true)       /* MSET. */                                                    \
    X(boot_clock_faults, SIM_BATCH) /* A monotonic clock jumps ahead or runs fast. */              \
    X(clocks_judged, true)                                                                         \
    X(split_values_checked, true)                                                                  \
    X(small_split_values_checked, false)                                                           \
    X(split_values_moved, false)                                                                   \
    X(rows_compared, true)                                                                         \
    X(index_rows_checked, true)                                                                    \
    X(index_fills_checked, true) /* A replica is checked amid the fill of an index. */             \
    X(index_fills_amid_moves, SIM_BATCH)                                                           \
    X(dropped_index_rows, true)                                                                    \
    X(scans, true)                                                                                 \
    X(histories, true)                                                                             \
    X(histories_undecided, false)

struct sim_coverage {
#define SIM_COVERAGE_FIELD(name, need) uint64_t name;
    SIM_COVERAGE_LIST(SIM_COVERAGE_FIELD)
#undef SIM_COVERAGE_FIELD
};

struct sim;
struct sim_host;
struct sim_router;

/* counters.c: adds what the cores themselves counted. Call these when a life of a node or a router
 * ends, before its core is freed. */
void counters_host(struct sim *sim, struct sim_host *host);
void counters_router(struct sim *sim, const struct sim_router *router);

#endif /* TORC_TESTS_SIM_COVERAGE_H */
