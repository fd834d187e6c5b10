/*
 * shard/leader/service -- serves the requests of clients to a data group. A replica serves writes
 * and linearizable reads only while it leads.
 *
 * A write takes these steps: shard_service_request() validates and admits it. shard_service_lead()
 * puts all waiting writes into one entry. Consensus decides the entry, and the service applies it
 * to the machine. It then finds the route for the answer in the table of pending requests.
 *
 * The reads of one message share one consensus read. When it ends, the service evaluates them
 * together. If their sender has voters confirm them, that read needs no round.
 *
 * Neither a read nor an entry waits for the disk. If a row is not in memory, the store fetches it, and
 * the read or entry runs again in a later turn.
 */
#ifndef TORC_SHARD_LEADER_SERVICE_H
#define TORC_SHARD_LEADER_SERVICE_H

#include <stdint.h>

#include "ring/cluster/codec.h"
#include "shard/leader/clock.h"
#include "shard/leader/expiries.h"
#include "shard/leader/limit.h"
#include "shard/group/group.h"
#include "shard/machine/machine.h"
#include "shard/machine/vnodes/recover.h"
#include "ring/cluster/map.h"
#include "shard/group/turn.h"
#include "shard/leader/transactions.h"

struct shard_service; /* Opaque. */
struct shard_moves;

enum { SHARD_SERVICE_ROUTES_MAX = 4096 /* Requesters that a group remembers. */ };
enum { SHARD_SERVICE_LAG_MS = 5000 };

struct shard_service_config {
    struct shard_machine_config machine;
    uint32_t credit;           /* Requests that a requester may send before it gets new credit. */
    uint32_t pending_max;      /* Writes that are taken and not answered. */
    uint32_t read_batches_max; /* Messages whose reads are not answered. */
    enum consensus_read_mode read_mode;
    uint32_t entries_max;          /* See struct shard_next_entry_facts. */
    size_t entry_bytes_max;        /* Size of an entry: must fit into a log record and a message. */
    size_t waiting_bytes_max;      /* Size of the writes that wait. 0: SHARD_WAITING_MAX. */
    size_t move_chunk_bytes;       /* See shard_moves_new. */
    const struct cluster_map *map; /* Newest map that the node has. Borrowed. */
    /* The number of the recovery for which the node holds, or 0. Borrowed. NULL: there never is one. */
    const uint32_t *hold;
    struct wire_publisher *publisher; /* For expiries.h. Borrowed. It may be NULL. */
    uint64_t seed;                    /* Randomizes the pauses of transactions. */
};

/* Opens the group's state in `kv`. `birth` has the vnodes for GENESIS. Borrows birth, kv, pool and
 * allocator for the service's life. Statuses of shard_machine_open. */
enum torc_status shard_service_new(const struct shard_service_config *config,
                                   const struct cluster_birth *birth, struct store_kv *kv,
                                   struct base_pool *pool, const struct base_allocator *allocator,
                                   struct shard_service **ret_service) TORC_MUST_CHECK;
void shard_service_free(struct shard_service *service); /* NULL is a no-op. */
/* Frees each idle buffer that has more than keep_max bytes. Call it between turns. */
void shard_service_trim(struct shard_service *service, size_t keep_max);

/* Whether it has proposed entries whose expiries it has not published yet. */
bool shard_service_may_publish(const struct shard_service *service);
/* Reports the commits whose senders owe messages. Returns whether the replica leads, and has applied all entries that
 * are older than SHARD_SERVICE_LAG_MS, and those of its predecessors. */
bool shard_service_answer_roll_call(const struct shard_service *service,
                                    const struct shard_clocks *clocks, uint64_t now_ms);
/* Returns the muted_events of the writes that the leader has answered or given up since the last call. */
uint32_t shard_service_take_muted(struct shard_service *service);

/* Lends the service the group that it drives. Call it once, before any request or turn. */
void shard_service_attach(struct shard_service *service, struct shard_group *group);

struct shard_request_batch { /* One REQUEST message. */
    uint64_t route;          /* Route for the answers. */
    uint64_t sequence;       /* Position of the first request in all requests from this route. */
    uint32_t request_count;
    struct base_bytes requests;
    /* The sender's role may not send requests that write, or those of a loader (WIRE_LOADER_HIGH). */
    bool denies_writes, denies_loads;
    uint64_t question;     /* Not 0: reads may be answered with a claim. See Request.question. */
    uint32_t muted_events; /* As in Request. */
};

/* Takes the requests of a message. Each gets exactly one answer, now or later: its outcome, a
 * refusal, the node of the leader, or WIRE_NO_ANSWER. If bytes do not decode as a request, the rest
 * of the batch is ignored. Copies of a request that is under way get one answer, at the route of
 * the last copy. Returns how many requests were refused with TORC_DENIED. */
uint32_t shard_service_request(struct shard_service *service,
                               const struct shard_request_batch *batch, struct shard_clocks *clocks,
                               struct shard_turn *turn);

/* A nearly full disk, because of which the group takes no writes that add data. */
struct shard_shortage {
    uint32_t node; /* 0: there is no such disk. */
    uint64_t free_bytes, needed_bytes;
    bool any_full;  /* The disk of at least one voter is nearly full, even if `node` is 0. */
    bool any_tight; /* The disk of a member has no room for copies, so the group takes no vnodes. */
    bool is_spent;  /* `node` has used up its reserve, so WIRE_OP_DRAINS no longer helps. */
};
/* During a shortage the leader refuses such writes with WIRE_REFUSED and TORC_FULL. Reads, deletes,
 * expiry and the ends of transactions continue. */
void shard_service_set_shortage(struct shard_service *service,
                                const struct shard_shortage *shortage);
const struct shard_shortage *shard_service_shortage(const struct shard_service *service);

/* Limits the writes that add data, until this leadership ends. `limit` counts stored bytes. `rebuild_cap`
 * counts bytes of entries per second, and is 0 for none. */
void shard_service_limit(struct shard_service *service, struct shard_limit limit,
                         uint64_t rebuild_cap);
/* Borrows `log` for the life of the service. All services of a node get the same. Notes there
 * whether the shard has a slow transaction now. */
void shard_service_share_log(struct shard_service *service, struct shard_shared_log *log,
                             uint64_t now_ms);
struct shard_pacing shard_service_pacing(const struct shard_service *service);

/* Has the leader drop the whole rows of its key journal before `position`. TORC_OK: there are none, and the group
 * may stay idle. TORC_BUSY: give the group a turn; it then proposes the steps by itself, for as long as this replica
 * leads. TORC_STALE: the journal is that of another history, or ends earlier. TORC_NOT_LEADER. */
enum torc_status shard_service_trim_journal(struct shard_service *service, uint64_t history,
                                            uint64_t position) TORC_MUST_CHECK;
/* Whether this replica leads, and rows of its key journal wait for such steps. */
bool shard_service_has_to_trim(const struct shard_service *service);

/* Call it in each turn before shard_service_run_group. On the leader it proposes the waiting writes and
 * gives a turn to upkeep, transactions and moves. If the leadership is lost, it answers all pending
 * requests. */
void shard_service_lead(struct shard_service *service, struct shard_clocks *clocks,
                        struct shard_turn *turn);
/* Runs the group's turn: applies decided entries, and answers the requests that are done. */
void shard_service_run_group(struct shard_service *service, struct shard_turn *turn);
/* Whether anything in the service waits for rows. Then shard_service_wake_at changes when these come, which
 * no event tells the service. */
bool shard_service_awaits_rows(const struct shard_service *service);
/* Whether another call of shard_service_lead has something to do at once. */
bool shard_service_has_work(const struct shard_service *service);

/* Takes a message about a transaction from another leader. Statuses of shard_transactions_receive.
 */
enum torc_status shard_service_transaction(struct shard_service *service,
                                           const struct txn_message *message);

/* Takes a message about a moving vnode from another leader. Statuses of shard_moves_receive. */
enum torc_status shard_service_move(struct shard_service *service,
                                    const struct move_message *message);

/* Makes new long transactions give way for the next second, so that the stages drain. Those that have begun go on,
 * since they may hold locks in other shards. The caller repeats the call while it needs the pause. */
void shard_service_drain_stages(struct shard_service *service, uint64_t now_ms);
/* Ends that pause early. */
void shard_service_admit_stages(struct shard_service *service);
/* Refuses all operations of new rounds until that time, so that the parts drain. 0 ends the pause. */
void shard_service_refuse_parts(struct shard_service *service, uint64_t until_ms);
/* Whether the group has a part of a round, or this leader has admitted one that is not applied yet. */
bool shard_service_has_parts(struct shard_service *service);

/* The last recovery that has ended for this shard. Messages between leaders name it, and a leader must
 * not get one with a lower number than its own: the sender's state may have been set back since. */
uint32_t shard_service_recovery(const struct shard_service *service);
/* While the node holds: whether the shard's vnodes and table of databases stay as they are until it
 * settles. TORC_NOT_LEADER, TORC_BUSY: *ret_text says why not (static memory). */
enum torc_status shard_service_drained(const struct shard_service *service,
                                       const char **ret_text) TORC_MUST_CHECK;
/* Has a drained shard log RECOVER, and returns TORC_BUSY until that is applied. Ignores the two numbers
 * in `settlement`. Also TORC_TOO_LARGE, and the statuses above. */
enum torc_status shard_service_settle(struct shard_service *service,
                                      const struct shard_settlement *settlement,
                                      const char **ret_text) TORC_MUST_CHECK;

/* The requester has sent all requests up to this position. Those that did not arrive are lost and
 * use no credit. Requesters past SHARD_SERVICE_ROUTES_MAX are ignored. */
void shard_service_heard(struct shard_service *service, uint64_t route, uint64_t sequence);
/* Frees the place of a requester that has left. */
void shard_service_forget(struct shard_service *service, uint64_t route);
/* Returns the position up to which this requester may send. Since it is a total, lost messages with
 * credit do no harm. */
uint64_t shard_service_credit(const struct shard_service *service, uint64_t route);
/* Latest time for the next call of shard_service_lead, on the monotonic clock. BASE_NEVER: no timer
 * is running. */
uint64_t shard_service_wake_at(const struct shard_service *service,
                               const struct shard_clocks *clocks, uint64_t now_ms);
/* Returns the clock that an entry would get now. Requesters compute the last times of their
 * requests from it, because the group's own clock stands still without writes. 0: this replica does
 * not lead. */
uint64_t shard_service_stamp(struct shard_service *service, const struct shard_clocks *clocks,
                             uint64_t now_ms);
/* Returns the same, but leaves the leader's clock as it is. For the status, which must change nothing. */
uint64_t shard_service_peek_stamp(const struct shard_service *service,
                                  const struct shard_clocks *clocks, uint64_t now_ms);
/* Returns how far that clock is ahead of the nodes' time. 0: by at most SHARD_CLOCK_ERROR_MS, or
 * this replica does not lead. */
uint64_t shard_service_clock_ahead_ms(const struct shard_service *service,
                                      const struct shard_clocks *clocks, uint64_t now_ms);

/* Says what the unanswered requests of a requester wait for. */
void shard_service_present_waits(const struct shard_service *service, uint64_t route,
                                 struct wire_present *ret_present);

/* The background work of some replicas, and their stored rows by kind. For the metrics. */
struct shard_backlog {
    uint64_t expiry_ms, garbage_ms; /* For how long the oldest has been due, on any leader. */
    uint64_t sweeps, slowed_writes;
    uint64_t keys, pages, expiries, records, attempts, stages;
};
/* Adds this replica. */
void shard_service_add_backlog(const struct shard_service *service,
                               const struct shard_clocks *clocks, uint64_t now_ms,
                               struct shard_backlog *backlog);

/* See shard_bytes_recount_step. */
void shard_service_recount_step(struct shard_service *service);

const struct shard_machine *shard_service_machine(const struct shard_service *service);
const struct shard_moves *shard_service_moves(const struct shard_service *service);
const struct shard_transactions *shard_service_transactions(const struct shard_service *service);
/* Returns the last slot whose changes are flushed to disk in the state store. */
uint64_t shard_service_flushed(struct shard_service *service);
/* Returns the leader's node, as far as this replica knows. 0: it knows of none. */
uint32_t shard_service_leader_node(const struct shard_service *service);
/* Whether this replica leads. The service notices changes in shard_service_request and
 * shard_service_lead. */
bool shard_service_leads(const struct shard_service *service);
/* For the simulator. Whether a transaction waits for room in the log although there is room. That
 * would be a bug: nothing would wake it. */
bool shard_service_is_held_up(const struct shard_service *service);
/* Aborts if an invariant is broken. Linear cost. */
void shard_service_check(const struct shard_service *service);

#endif /* TORC_SHARD_LEADER_SERVICE_H */
