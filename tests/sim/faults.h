/*
 * tests/sim/faults -- makes things go wrong. faults.c draws which fault happens when. The functions
 * of each kind are in the file of their subject; each calls sim_happened when its fault has had an
 * effect.
 */
#ifndef TORC_TESTS_SIM_FAULTS_H
#define TORC_TESTS_SIM_FAULTS_H

#include "tests/sim/events.h"
#include "tests/sim/host.h"
#include "tests/sim/moves.h"

struct sim_key;

/* ---- Called by the rest of the simulator ---- */

/* faults.c */
void faults_happen(struct sim *sim);
/* Ends all faults, for the rest of the run. */
void faults_heal(struct sim *sim);
/* Makes the leader of a group hand over. */
void faults_hand_over(struct sim *sim, uint32_t group);

/* fault_crashes.c */
/* The node reaches a point at which a trap may kill it. Returns true if the node died there. */
bool faults_trip(struct sim *sim, struct sim_host *host, enum sim_point point);
void faults_at_birth(struct sim *sim, struct sim_host *host);
/* Decides whether a node takes no part in the birth of the cluster. */
bool faults_starts_late(struct sim *sim, struct sim_host *host);
void faults_start_late(struct sim *sim, struct sim_host *host);

/* fault_disks.c */
/* Asks whether a node's disk may lose something that it called durable. Only a minority of each
 * group's voters ever may. If it returns true, the node belongs to that minority from now on. Only
 * lost_disks.c takes a node out of it again. */
bool faults_may_forget(struct sim *sim, struct sim_host *host);
/* Counts a disk fault that was planned, if it has happened. */
void faults_note_disk(struct sim *sim, struct sim_host *host);
/* The node's log has come back without its newest durable batches. */
void faults_tail_lost(struct sim *sim, struct sim_host *host, uint64_t batch);
void fault_lying_disk_power(struct sim *sim, struct sim_host *host);

/* fault_leaders.c */
/* A node sends a message of consensus: some faults wait for one. */
void faults_note_message(struct sim *sim, uint32_t node, uint32_t group, uint8_t type);
void faults_candidate_dies(struct sim *sim);
void faults_check_succession(struct sim *sim);
void faults_usurp(struct sim *sim);

/* fault_links.c */
void fault_flap(struct sim *sim, uint32_t link, uint32_t left);
void fault_mend(struct sim *sim);

/* fault_nodes.c */
/* Gives a node its own disk back. Fails the run if the node did not notice that it ran on an old
 * one. */
void faults_restore(struct sim *sim, struct sim_host *host);

/* fault_stops.c */
/* Sends a node SIGTERM. */
void stops_begin(struct sim *sim, struct sim_host *host);
/* Notes the groups for which a stopping node need not wait any more. Call it before each turn. */
void stops_watch(struct sim *sim, struct sim_host *host);
/* Call it after each turn. The node may be down afterwards. */
void stops_exit_when_due(struct sim *sim, struct sim_host *host);

/* fault_handovers.c */
/* A vnode has reached a step of its way. */
void handovers_at_step(struct sim *sim, const struct sim_move *move);
/* A client sends a transaction that locks keys of several groups. */
void handovers_at_transaction(struct sim *sim, const struct sim_key *first,
                              const struct sim_key *last);
void handovers_continue(struct sim *sim, const struct sim_event *event);

/* ---- Shared by the kinds ---- */

/* faults.c */
struct sim_host *fault_any_host(struct sim *sim);
/* Returns any node, more often one that leads a group. */
struct sim_host *fault_some_host(struct sim *sim);
void fault_start_in(struct sim *sim, const struct sim_host *host, uint64_t us);
/* Draws a time between a moment and two seconds. */
uint64_t fault_while_us(struct sim *sim);

/* fault_crashes.c */
bool fault_is_crashable(const struct sim *sim, const struct sim_host *host);
/* Kills a node, which starts again after a while. Returns false if it may not die now. */
bool fault_crash(struct sim *sim, struct sim_host *host, bool power);

/* fault_links.c: cuts a place off from all others, in one direction or both. */
void fault_cut_around(struct sim *sim, uint32_t place, bool in, bool out);

/* fault_nodes.c */
/* Returns a running peer that remembers a later batch of this node's log than `batch`, if the node
 * would ask it. Only then can the node find out that its disk has lost something. NULL: there is
 * none. */
struct sim_host *fault_witness(struct sim *sim, const struct sim_host *host, struct store_kv *kv,
                               uint64_t batch);
/* Returns true while no fault may happen to the node (sim->guard). */
bool fault_is_guarded(const struct sim *sim, const struct sim_host *host);
/* Ends all faults of links and nodes, and allows no new ones until then. */
void fault_quiet(struct sim *sim, uint64_t until_us);
/* Keeps the cluster quiet for as long as a node needs to notice what is wrong with its disk, and
 * then calls faults_restore. */
void fault_stand_by(struct sim *sim, struct sim_host *host);
/* Replaces a node's disk by an empty one. */
void fault_wipe(struct sim *sim, struct sim_host *host);
/* The operator asks a node to hand over all its groups. The node runs on. */
void fault_drain(struct sim *sim, struct sim_host *host);
/* Makes a leader's clock slow, where no lease depends on it: the leader then learns last that it
 * was deposed. */
void fault_slow_leader(struct sim *sim, struct sim_host *leader);

/* ---- The kinds that happen at a moment; fault_kinds.h describes them ---- */

void fault_lossy_links(struct sim *sim);
void fault_slow_links(struct sim *sim);
void fault_partitions(struct sim *sim);
void fault_shapes(struct sim *sim);
void fault_singled(struct sim *sim);
void fault_mending(struct sim *sim);
void fault_flapping(struct sim *sim);

void fault_crashes(struct sim *sim);
void fault_power(struct sim *sim);
void fault_traps(struct sim *sim);
void fault_outages(struct sim *sim);
void fault_ambush(struct sim *sim);

void fault_deposed(struct sim *sim);
void fault_late_transfers(struct sim *sim);
void fault_usurpers(struct sim *sim);

void fault_rot(struct sim *sim);
void fault_rot_entry(struct sim *sim, struct sim_host *host);
void fault_state_rot(struct sim *sim);
void fault_misdirected(struct sim *sim);
void fault_lost_writes(struct sim *sim);
void fault_lying(struct sim *sim);
void fault_write_errors(struct sim *sim);
void fault_sync_errors(struct sim *sim);
void fault_log_full(struct sim *sim);
void fault_slow_disks(struct sim *sim);
void fault_full(struct sim *sim);

void fault_pause(struct sim *sim, struct sim_host *host, uint64_t us);
void fault_pauses(struct sim *sim);
void fault_long_pauses(struct sim *sim);
void fault_slow_nodes(struct sim *sim);
void fault_memory(struct sim *sim);
int64_t fault_wall_error_ms(struct sim *sim, const struct sim_host *host); /* Draws one. */
void fault_jumps(struct sim *sim);
void fault_drift(struct sim *sim);
void fault_wipes(struct sim *sim);
void fault_old_copies(struct sim *sim);
/* Call it when a start has opened its log, which ends at `batch`. True: that start has ended, and another follows. */
bool fault_runs_copy_alone(struct sim *sim, struct sim_host *host, uint64_t batch);
/* Call it before a node starts on a disk that has lost something. */
void fault_plan_handshake(struct sim *sim, struct sim_host *host, const struct sim_host *witness);
/* Whether that plan drops a message of this type. */
bool fault_delays_handshake(const struct sim *sim, const struct sim_head *head, uint8_t type);
void fault_drains(struct sim *sim);
void fault_routers(struct sim *sim);

void fault_quitters(struct sim *sim);
void fault_slow_readers(struct sim *sim);
void fault_overload(struct sim *sim);
void fault_garbage(struct sim *sim);
void fault_late_copies(struct sim *sim);

/* fault_backlog.c: returns what the node's store reports now. */
struct store_intake_facts fault_backlog(struct sim *sim, struct sim_host *host);

struct sim_router;
/* fault_homes.c: the router sends the first copy of a request. */
void fault_homes_meet_request(struct sim *sim, struct sim_router *router,
                              const struct wire_request *request);

#endif /* TORC_TESTS_SIM_FAULTS_H */
