/*
 * tests/sim/checks -- the checkers. Each watches one rule, in the file named above its functions;
 * the comment at the top of that file says why the rule must hold and which part of the product
 * keeps it. A checker that finds the rule broken ends the run by sim_fail.
 *
 * The comment of a function names the event at which the simulator calls it, such as "a message
 * leaves". "At rest" is the end of a run, when check_at_rest has returned true.
 */
#ifndef TORC_TESTS_SIM_CHECKS_H
#define TORC_TESTS_SIM_CHECKS_H

#include "tests/sim/sim.h"
#include "lib/wire/bundle.h"
#include "lib/wire/confirm.h"

struct ledger_proposal;
struct shard_data;
struct resp_out;
struct resp_reply;
struct shard_state;

/* ---- Consensus, compared with the ledger. witness.c calls these ---- */

/* check_generations.c */
/* A node logs an accepted or learned entry. Returns the entry's proposal. */
uint32_t check_entry_given(struct sim *sim, const struct sim_host *host,
                           const struct store_record *record);
/* A node proposes as a leader. A majority of these members (an index of ledger_group.members) must
 * have voted for its generation. */
void check_proposer(struct sim *sim, const struct sim_host *host, const struct store_record *record,
                    uint32_t members);
/* A node logs or sends this value with the slot and the generation of a known proposal. */
void check_same_value(struct sim *sim, const struct sim_host *host, uint32_t group,
                      uint32_t proposal, uint64_t value);
/* A message leaves. Here and below, `traits` are bits of enum sim_trait. */
void check_generation_owner(struct sim *sim, const struct sim_host *host, uint32_t group,
                            const struct consensus_message *message, uint32_t traits);

/* check_paxos.c and check_raft.c are called through protocol.h. */

/* check_decided.c: `what` is the verb for the report. */
/* A node says that every slot up to this one is decided. */
void check_decided_claim(struct sim *sim, const struct sim_host *host, uint32_t group,
                         uint64_t slot, const char *what);
/* A node says that this value is decided in a slot. */
void check_decided_value(struct sim *sim, const struct sim_host *host, uint32_t group,
                         uint64_t slot, uint64_t value, const char *what);
/* A node logs that the slots up to this one are decided. */
void check_marked(struct sim *sim, const struct sim_host *host, uint32_t group, uint64_t slot);
/* A node has applied the slots up to state->slot. check_state.c calls this. */
void check_applied(struct sim *sim, const struct sim_host *host, uint32_t group,
                   const struct shard_state *state);

/* check_promises.c */
void check_promise_given(struct sim *sim, const struct sim_host *host, uint32_t group,
                         struct base_generation generation);
/* A node logs an entry that it accepted at a generation. */
void check_promise_kept(struct sim *sim, const struct sim_host *host, uint32_t group,
                        struct base_generation generation);
/* A message leaves that votes for a generation, or reports such a vote. */
void check_generation_vote(struct sim *sim, const struct sim_host *host, uint32_t group,
                           const struct consensus_message *message, uint32_t traits);

/* check_durable.c */
void check_durable_envelope(struct sim *sim, const struct sim_host *host,
                            const struct wire_envelope *envelope);
void check_durable_message(struct sim *sim, const struct sim_host *host, uint32_t group,
                           const struct consensus_message *message, uint32_t traits);

/* check_recovery.c: a recovery finds a record, and ends. */
void check_found(struct sim *sim, const struct sim_host *host, const struct store_record *record);
void check_recovered(struct sim *sim, const struct sim_host *host);
/* Returns true if the node is right to call its state damaged at a start. */
bool check_may_refuse_state(struct sim *sim, const struct sim_host *host);

/* check_lease.c: after each turn of a node. */
void check_lease(struct sim *sim, const struct sim_host *host, uint32_t group,
                 const struct consensus_info *info);

/* check_vote.c: a message leaves; a node refuses to run on. */
void check_vote(struct sim *sim, const struct sim_host *host, const struct wire_envelope *envelope);
void check_refused(struct sim *sim, const struct sim_host *host);
void check_incarnation_taken(struct sim *sim, const struct sim_host *host);

/* ---- Requests, and what they do to the state ---- */

/* check_state.c: looks at each replica that has applied something since the last call. */
void check_state(struct sim *sim, struct sim_host *host);

/* check_effects.c */
/* An entry is proposed for the first time: fills in what its requests will do. */
void check_effects_proposed(struct sim *sim, const struct store_record *record,
                            struct ledger_proposal *proposal);
/* A slot was applied. `clock`: the clock of the state after it, or after a later slot. */
void check_effects_applied(struct sim *sim, const struct sim_host *host, uint32_t group,
                           uint64_t slot, uint32_t proposal, uint64_t clock);
/* Returns the slot in which a request was executed, and its group. 0: it is not known to be
 * executed. */
uint64_t check_effects_slot(struct sim *sim, struct wire_client_id client, uint64_t number,
                            uint32_t *ret_group);
/* At rest. */
void check_effects(struct sim *sim);

/* check_requests.c */
void check_request_sent(struct sim *sim, struct sim_router *router,
                        const struct router_message *message);
void check_reply_sent(struct sim *sim, const struct sim_host *host, const struct sim_head *head,
                      const struct wire_envelope *envelope);
/* Returns true if all these requests write, and were answered as done. */
bool check_requests_answered(struct sim *sim, struct sim_router *router,
                             struct base_bytes requests);

/* check_reads.c */
/* Returns the group that executes a request, as far as its first key tells. */
uint32_t check_reads_group(const struct sim *sim, const struct wire_request *request);
/* A write was answered that was executed in this slot. */
void check_reads_written(struct sim *sim, uint32_t group, uint64_t slot);
/* A node answers a read that was first asked for at `asked_us`. */
void check_read(struct sim *sim, const struct sim_host *host, uint32_t group, uint64_t asked_us);

/* The same for an answer with a claim of this generation. */
void check_read_claimed(struct sim *sim, const struct sim_host *host, uint32_t group,
                        struct base_generation generation, uint64_t asked_us);
/* An answer of that generation's leader counts for such a read. */
void check_read_leader(struct sim *sim, uint32_t group, struct base_generation generation,
                       uint64_t asked_us);

/* check_confirm.c */
/* A router sends a message with requests, and gets any message. */
void check_confirm_asked(struct sim *sim, struct sim_router *router,
                         const struct wire_envelope *envelope);
void check_confirm_heard(struct sim *sim, struct sim_router *router,
                         const struct wire_envelope *envelope);
/* Returns the last question that the router has asked before this moment. */
uint64_t check_confirm_question_before(const struct sim *sim, const struct sim_router *router);
/* A node sends a message with replies. */
void check_confirm_sent(struct sim *sim, const struct sim_host *host,
                        const struct wire_envelope *envelope);
/* A node sends this reply. Returns false if it has no claim. */
bool check_confirm_claim(struct sim *sim, const struct sim_host *host,
                         const Torc__Wire__Reply *reply, struct wire_claim *ret_claim);
/* A router uses answers with a claim. The context is the run. */
void check_confirm_used(void *context, struct wire_client_id client,
                        const struct router_confirmed *confirmed);

/* check_clock.c: a state of the group has this clock. */
void check_clock(struct sim *sim, uint32_t group, uint64_t clock);
/* The switch or a fault holds a message between two nodes for this time. */
void check_clock_held(struct sim *sim, uint64_t held_us);
/* The time to live of a key counts from `clock`. The client asked for the write at `asked_us`. */
void check_clock_ttl(struct sim *sim, const char *key, uint64_t clock, uint64_t asked_us);
/* Returns true if the run has at most one wrong clock. Then no group is ahead of the true time. */
bool check_clock_is_judged(const struct sim *sim);
/* A read has found a key gone that should live until `end_us` of the true time. */
void check_clock_gone(struct sim *sim, const char *key, uint64_t end_us);
/* An operation was refused because a node does not know the time. */
void check_clock_refused(struct sim *sim, const struct sim_task *task);

/* ---- What clients see ---- */

/* check_keys.c: a client reads a list; at rest. */
void check_list_read(struct sim *sim, const struct sim_task *task,
                     const struct wire_result *result);
void check_keys(struct sim *sim);

/* check_expiry.c: an operation is asked for, and ends. */
void check_expiry_asked(struct sim *sim, struct sim_key *key, struct sim_task *task);
void check_expiry(struct sim *sim, const struct sim_task *task,
                  const struct router_outcome *outcome);
/* The leader of a group tells a router how far the group's clock is ahead. */
void check_expiry_lead(struct sim *sim, uint32_t group, uint64_t lead_ms);
void check_expiry_free(struct sim *sim, struct sim_key *key);
/* Returns the highest clock of any state of a group. UINT64_MAX: a node that may have a higher one
 * is down. */
uint64_t check_expiry_clock(struct sim *sim, uint32_t group);

/* check_history.c: at rest. */
void check_histories(struct sim *sim);

/* check_scan.c, after the faults */
bool check_scan_is_over(const struct sim *sim);
/* Writes the next SCAN, or DBSIZE. */
void check_scan_ask(struct sim *sim, struct resp_out *out);
void check_scan_heard(struct sim *sim, const struct resp_reply *reply);
/* The connection ended before the reply. */
void check_scan_given_up(struct sim *sim);

/* check_live.c */
void check_outcome_in_time(struct sim *sim, const struct sim_task *task);
void check_outcome_not_early(struct sim *sim, const struct sim_task *task,
                             const struct router_outcome *outcome);
/* Returns true if all replicas of each group have the same slots applied, and nothing is under way.
 */
bool check_at_rest(struct sim *sim);
/* Prints what is not at rest. */
void check_live_report(struct sim *sim);

/* ---- Messages, routers and nodes ---- */

/* check_codec.c: any message, as it is sent. */
void check_codec(struct sim *sim, struct base_bytes bytes);
/* Returns the parts of a message with requests or replies. They are valid until the next body is read. */
struct wire_bundle check_codec_bundle(struct sim *sim, const struct wire_envelope *envelope);
void check_codec_fini(struct sim *sim);

/* check_delivery.c: a receiver has accepted a message. */
void check_delivery(struct sim *sim, struct sim_packet *packet,
                    const struct wire_envelope *envelope, uint32_t life, uint32_t incarnation);

/* check_credit.c: a router hears what a node takes, and sends requests to it. */
void check_credit_heard(struct sim *sim, struct sim_router *router,
                        const struct wire_envelope *envelope);
void check_credit_used(struct sim *sim, struct sim_router *router,
                       const struct wire_envelope *envelope);

/* check_map.c: after a turn of a node, and after a message to a router. */
void check_node_map(struct sim *sim, struct sim_host *host);
void check_router_map(struct sim *sim, struct sim_router *router);

/* check_idle.c: after each turn of a node. */
void check_idle(struct sim *sim, struct sim_host *host, const struct shard_node_ready *ready,
                uint64_t now_ms);

/* check_work.c */
/* Returns the allocator for nodes. It watches their memory during a turn. */
const struct base_allocator *check_work_allocator(struct sim *sim);
/* Before and after each turn of a node. */
void check_work_begin(const struct sim_host *host);
void check_work(struct sim *sim, const struct sim_host *host, const struct shard_node_ready *ready);

/* check_rows.c */
void check_rows(struct sim *sim); /* At rest. */
/* Returns true if the node's state must equal that of the others. */
bool check_rows_must_agree(const struct sim *sim, const struct sim_host *host, uint32_t group);
/* Returns true if the group has left feature level 13 behind, and has swept its index since. */
bool check_rows_is_swept(const struct sim_host *host, uint32_t group);
/* Iterates over one key space of a group on the host. */
struct store_iterator *check_rows_iterate(const struct sim_host *host, char letter, uint32_t group);

/* check_trees.c */
/* The collections of a group on the host are whole, and each page has one owner. */
void check_trees(struct sim *sim, const struct sim_host *host, uint32_t group);
/* At rest: lets time pass until no leader stores a field that has expired by now. */
void check_expired_fields_go(struct sim *sim);
/* At rest: lets time pass until no leader has a garbage row. */
void check_garbage_goes(struct sim *sim);

/* check_pieces.c */
/* Each head of a group on the host has its pieces, and there are no others. */
void check_pieces(struct sim *sim, const struct sim_host *host, uint32_t group);
/* Decodes the row of a key, and gets its whole value, which the caller releases. */
void check_row_read(const struct sim *sim, const struct sim_host *host, struct base_bytes state_key,
                    struct base_bytes row, struct shard_data *ret_data,
                    struct store_value *ret_value);

/* check_absent.c */
/* Returns a store in front of the host's filter of new keys that checks the filter's answers. Closing the store
 * closes the filter too. */
struct store_kv *check_absent_new(struct sim *sim, const struct sim_host *host,
                                  struct store_kv *filter);
/* For store_gather_watch. The context is the store from check_absent_new. */
void check_absent_dropped(void *context, struct base_bytes key);

/* check_counts.c */
void check_counts(struct sim *sim, const struct sim_host *host, uint32_t group);

/* check_sums.c */
/* Compares the sums of a group on the host with its rows. */
void check_sums(struct sim *sim, const struct sim_host *host, uint32_t group);
/* After each turn: no replica takes itself for damaged. */
void check_sums_trusted(struct sim *sim, const struct sim_host *host);

/* ---- Vnodes ---- */

/* check_owner.c: a replica has applied something; at rest. */
void check_owner(struct sim *sim, struct sim_host *host, uint32_t group);
void check_owners(struct sim *sim);

/* check_moves.c, which also keeps sim->moves up to date */
void check_moves_begin(struct sim *sim);
/* A replica has applied the slots up to this one: `alone` if it had the one before, and `clock` was
 * the group's clock then. */
void check_moves_applied(struct sim *sim, struct sim_host *host, uint32_t group, uint64_t slot,
                         bool alone, uint64_t clock);
/* Another node leads a group than before. */
void check_moves_leader(struct sim *sim, uint32_t group);
/* A life of a node ends. */
void check_moves_died(struct sim *sim, const struct sim_host *host);
/* Returns the group that owns a key, or owned it last. */
uint32_t check_moves_owner(const struct sim *sim, struct base_bytes key);
/* Returns a lower bound of the clock by which the key is read from now on. */
uint64_t check_moves_clock(const struct sim *sim, struct base_bytes key);
/* Reads what a node's replica has stored about a vnode. */
struct move_vnode check_moves_read(struct sim *sim, const struct sim_host *host, uint32_t group,
                                   uint32_t vnode);
/* Tells how far a vnode has come on its way, judged by the state of one group. Returns false if
 * that group says it is not on its way. */
bool check_moves_find(const struct sim *sim, uint32_t group, uint32_t vnode,
                      struct sim_move *ret_move);
/* Returns true if each vnode is where the map wants it, and the map knows. */
bool check_moves_at_rest(struct sim *sim);
void check_moves_report(const struct sim *sim);
/* At rest. */
void check_moves(struct sim *sim);

/* check_handover.c */
/* A group has just become the owner of a vnode by this copy, and has applied nothing since. */
void check_handover(struct sim *sim, const struct sim_host *destination, uint32_t group,
                    uint32_t vnode, const struct move_copy *copy);
/* A group has given a vnode away. */
void check_sealed(struct sim *sim, const struct sim_host *host, uint32_t group, uint32_t vnode);
/* The leader of a group sends a message about a copy to the leader of another group. */
void check_move_message(struct sim *sim, const struct sim_host *host,
                        const struct wire_envelope *envelope);

/* check_members.c */
/* Adds the members of a change to the ledger, and returns their index there. */
uint32_t check_change_read(struct sim *sim, const struct store_record *record, uint64_t value);
void check_change_proposed(struct sim *sim, const struct sim_host *host,
                           const struct store_record *record, uint32_t members);
void check_change_logged(struct sim *sim, const struct sim_host *host,
                         const struct store_record *record);
void check_members(struct sim *sim, const struct sim_host *host, uint32_t group,
                   const struct consensus_info *info);
bool check_is_member(struct sim *sim, uint32_t group, uint64_t replica);
/* A generation names a node and its life, so a successor in the same life must go on with higher
 * rounds. */
void check_rounds(struct sim *sim, struct sim_host *host, uint32_t group,
                  const struct consensus_info *info);
void check_floors(struct sim *sim, const struct sim_host *host, uint32_t group,
                  const struct consensus_message *message);
void check_trimmed(struct sim *sim, const struct sim_host *host, uint32_t group, uint64_t slot);

/* check_snapshots.c */
bool check_row_is_local(struct base_bytes key); /* Replicas need not agree on such a row. */
void check_snapshot_received(struct sim *sim, struct sim_host *host,
                             const struct wire_envelope *envelope);
/* An installation has reached another stage, or has ended. */
void check_snapshot_stage(struct sim *sim, struct sim_host *host, uint32_t group,
                          enum snapshot_stage stage);
/* A node ends. Its last turn may have finished an installation that no check has seen yet. */
void check_snapshot_last_turn(struct sim *sim, struct sim_host *host);
/* The node deletes its replica, perhaps in the turn in which the replica has installed a snapshot. */
void check_snapshot_dropped(struct sim *sim, const struct sim_host *host, uint32_t group);
void check_snapshot_hides_log(struct sim *sim, const struct sim_host *host, uint32_t group,
                              const struct consensus_info *info);
void check_snapshot_recovered(struct sim *sim, const struct sim_host *host, uint32_t group);

#endif /* TORC_TESTS_SIM_CHECKS_H */
