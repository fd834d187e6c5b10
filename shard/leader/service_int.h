/* shard/leader/service_int -- the state and the functions that service.c and the files service_*.c share. */
#ifndef TORC_SHARD_LEADER_SERVICE_INT_H
#define TORC_SHARD_LEADER_SERVICE_INT_H

#include "shard/leader/feed.h"
#include "shard/leader/gate.h"
#include "shard/leader/listeners.h"
#include "shard/leader/moves.h"
#include "shard/leader/next_entry.h"
#include "shard/leader/pending.h"
#include "shard/leader/reservations.h"
#include "shard/leader/service.h"
#include "shard/leader/throttle.h"
#include "shard/leader/upkeep.h"
#include "shard/leader/waiting.h"
#include "shard/machine/requests/walk.h"

enum {
    SERVICE_READ_NONE = UINT32_MAX,
    /* If the pool is full, the service tries again after this time. All groups of a node share the
     * pool, and a group is not told when another one gives a buffer back. */
    SERVICE_POOL_RETRY_MS = 5,
    SERVICE_ENTRIES_AHEAD = 16, /* Entries whose rows may be fetched at once. */
};

/* The reads of one message. They wait for one consensus read, or for a later attempt. */
struct service_reads {
    struct base_buffer *requests; /* NULL: the slot is free. */
    size_t first, end;            /* The part of the requests that is not answered. */
    uint64_t route;
    uint32_t use_count; /* In the id of the consensus read. Differs for each use of the slot. */
    uint32_t next_free;
    enum consensus_read_mode mode;
    uint64_t question; /* That of the message. */
    bool again;        /* Needs a new consensus read. */
    bool locked;       /* Goes on when a lock is released, or when an awaited vnode has come. */
    bool deferred;     /* Has a read that this turn had no time for. */
    bool parked;       /* Has a read whose rows are on their way from the disk. */
    bool is_stale;     /* Its reads are STALE ones that were parked. They need no consensus read. */
    struct store_hold hold;
    uint64_t look_at_ms; /* While it is parked: when its deadlines are checked next. */
    uint64_t came_ms;
    struct shard_wait wait;
    uint64_t confirmed_clock; /* The group's clock after their first proof. 0: they have none. */
    /* Not 0: the stamp by which one of them has met an expiry. They keep it: by each newer stamp, another field of
     * a hash might have expired. */
    uint64_t stamp;
};

/* Counts requests that wait for a lock, a reservation or a vnode. Each pass of service_unblock
 * counts anew, so a request that has gone since may still be in here. */
struct service_waiters {
    uint32_t count, stuck_count; /* All, and those that meet a stuck lock. */
};

struct service_all_waiters {
    struct service_waiters writes, reads;
    uint32_t read_slots;
    size_t read_bytes;   /* Size of the buffers of these slots. */
    uint64_t pass_at_ms; /* The latest time for the next pass. BASE_NEVER: no request waits. */
};

/* Reads of the message that shard_service_request is taking. */
struct service_list {
    struct base_bytes *items;
    size_t count, capacity;
};

/* The rows of entries that are not applied yet. */
struct service_fetch {
    struct store_hold holds[SERVICE_ENTRIES_AHEAD]; /* By slot, in a ring. */
    struct store_hold *awaited; /* The last turn could not apply its entry. NULL: none. */
    uint64_t asked_slot;        /* The rows of entries up to this one were asked for. */
    uint64_t until_ms;          /* Entries are prefetched until then. 0: they are not. */
};

enum { SERVICE_WALKS_MAX = 4 }; /* Walks of one group that wait for the disk at once. */

struct service_walk {
    struct shard_walk *walk;
    uint64_t route, number;
    uint64_t began_ms;
};

struct service_route {
    uint64_t route;
    uint64_t sequence; /* Position up to which the requester has sent requests. */
};

enum service_recover_stage { /* service_recover.c has the diagram. */
                             SERVICE_UNMARKED = 0,
                             SERVICE_MARKING,
                             SERVICE_DRAINING,
                             SERVICE_SETTLING,
};

/* Long transactions that began after `from_unix_us` open no stage before `until_ms`. 0: all may. */
struct service_stages_off {
    uint64_t from_unix_us, until_ms;
};

/* The leader refuses operations of parts for these reasons (service_rounds.c). */
struct service_rounds {
    struct base_hash_table wanted; /* The hashes of keys that waiting requests need free. */
    bool are_all_wanted;
    uint64_t refuses_until_ms;
    struct wire_client_id last_client; /* With last_number: the last admitted prepare. */
    uint64_t last_number;
    bool has_met; /* This replica has queued a part in this leadership, or has found one. */
};

struct shard_service {
    const struct base_allocator *allocator;
    struct base_pool *pool;
    struct shard_service_config config;
    struct shard_machine *machine;
    struct shard_group *group;

    struct shard_pending *pending;
    struct shard_waiting waiting; /* Writes that wait for an entry. */
    struct shard_waiting blocked; /* Writes that wait for a lock or a moving vnode. */
    struct shard_gate gate; /* Writes that wait for the throttle, or until removal has caught up. */
    struct shard_throttle throttle;
    struct service_flush { /* A flush waits for locks, and comes first until it has committed. */
        uint64_t first_until_ms;
        uint64_t committed; /* shard_swaps_committed at that time. */
    } flush;
    uint64_t gate_at_ms;       /* The next look for overdue writes in the gate. */
    uint64_t slowed_count;     /* Writes that have waited for removal. */
    bool unlocked;             /* A lock was released or a vnode moved: look at `blocked` again. */
    uint64_t blocked_since_ms; /* Since when the first of `blocked` is the first. */
    struct service_all_waiters waiters;
    struct service_stages_off stages_off;
    struct service_rounds rounds;
    struct shard_next_entry next_entry;
    uint64_t entry_at_ms; /* When `waiting` is due. BASE_NEVER: it waits for no time. */
    bool requeued; /* Since the last turn, an entry has given writes back or made room for some. */
    struct shard_reservations *reservations;
    struct shard_listeners listeners;
    struct shard_feed *feed;
    struct shard_expiries expiries;
    uint32_t muted_events;   /* The write that is being admitted has these. */
    bool awaits_predecessor; /* As `expiries` said when the leadership was last followed. */
    struct shard_transactions *txns;
    struct shard_moves *moves;
    /* Measures how long clients' writes take: the slot and start of one entry. Slot 0: none now. */
    uint64_t timed_slot, timed_from_ms;
    uint64_t timed_proposed_ms; /* Stays when a stuck write moves timed_from_ms on. */
    struct shard_owners *owners;
    uint32_t *groups; /* Scratch memory: the group of each operation's key. */
    size_t groups_capacity;
    struct shard_outcomes *outcomes; /* From applied entries, sent when these are written. */
    struct shard_outcomes *answers;  /* From reads and request records, sent at once. */

    struct service_reads *reads;
    size_t reads_capacity;
    uint32_t reads_count;    /* Slots, used or free. Grows up to read_batches_max. */
    uint32_t reads_free;     /* First free slot, or SERVICE_READ_NONE. */
    uint32_t reads_again;    /* Number of slots with `again` set. */
    uint32_t reads_deferred; /* Number of slots with `deferred` set. */
    uint32_t reads_parked;   /* Number of slots with `parked` set, ... */
    size_t parked_size;      /* ... and the size of their buffers. */
    struct service_fetch fetch;
    struct {
        uint64_t at_ms, rows; /* The newest turn with a walk, and the rows that its walks read. */
        uint32_t next;        /* Deferred slots take turns, from this one on. */
        struct service_walk running[SERVICE_WALKS_MAX];
        uint32_t count;
    } walks;

    struct service_route *routes; /* Ascending by route. */
    size_t route_count, routes_capacity;

    struct shard_leadership leadership;
    struct shard_stamp stamp;
    uint64_t clock_ahead_ms; /* See shard_service_clock_ahead_ms. As of the last stamp. */
    struct shard_upkeep upkeep;
    struct shard_shortage shortage;
    struct {
        uint32_t hold; /* The parts of the leader were last told of this one. */
        enum service_recover_stage stage;
    } recover;
    bool pool_full;   /* The last turn got no buffer for an entry. */
    bool window_full; /* In the last turn, consensus refused an entry of upkeep or moves. */

    /* Scratch memory for one REQUEST message: reads in the group's usual mode, quorum reads, reads with a claim, and
     * STALE reads whose rows `stale_hold` fetches. */
    struct service_list usual_reads, quorum_reads, claimed_reads, stale_reads;
    struct store_hold stale_hold;
};

/* service.c */
void service_answer_status(struct shard_service *service, struct shard_turn *turn, uint64_t route,
                           enum wire_answer_status status, uint64_t number, uint64_t detail);
/* Sends all `answers` to one requester and clears them. */
void service_show_answers(struct shard_service *service, struct shard_turn *turn, uint64_t route);

/* Checks a write against the request records and the clock. False: the write was answered. */
bool service_admit_write(struct shard_service *service, const struct wire_request *request,
                         uint64_t route, uint64_t stamp, struct shard_turn *turn);
/* Queues an admitted write or starts a transaction for it, and makes it pending. Or refuses it. */
void service_start_write(struct shard_service *service, const struct wire_request *request,
                         uint64_t route, struct shard_turn *turn);
/* Answers a client's request if it is pending here. Otherwise does nothing. */
void service_answer_pending(struct shard_service *service, struct wire_client_id client,
                            uint64_t number, struct base_bytes answer, struct shard_turn *turn);
/* Brings `leadership` up to date with consensus. If the leadership is lost, answers all pending
 * requests. Returns whether this replica leads. */
bool service_follow_leadership(struct shard_service *service, const struct consensus_info *info,
                               struct shard_turn *turn);

/* service_claim.c */
/* Sets the bytes of the claim. This replica must lead. */
void service_claim_write(const struct shard_service *service, struct shard_claim *claim);

/* service_clock.c */
static inline uint64_t service_machine_clock(const struct shard_service *service)
{
    return shard_machine_clock(service->machine);
}

/* Whether the group's stamps are more than SHARD_CLOCK_ERROR_MS ahead of those that other groups get
 * from this node. */
bool service_outruns_other_groups(const struct shard_service *service,
                                  const struct shard_clocks *clocks, uint64_t now_ms);
/* Both return the clock that an entry would get now. The first also keeps it in `stamp`. */
uint64_t service_next_stamp(struct shard_service *service, const struct shard_clocks *clocks,
                            uint64_t now_ms);
uint64_t service_peek_stamp(const struct shard_service *service, const struct shard_clocks *clocks,
                            uint64_t now_ms);
/* Converts the absolute expiries in the last request of the queue, which has this size, from Unix
 * time to the group's clock. Call it once for each request. */
void service_convert_expiries(const struct shard_service *service, struct shard_waiting *queue,
                              size_t size);

/* service_locks.c */

/* If one of the next four functions returns false, answer WIRE_BUSY with *ret_detail. */

/* Queues a client's write for the next entry, or until it need not wait any more. */
bool service_queue_write(struct shard_service *service, const struct wire_request *request,
                         uint64_t now_ms, uint64_t *ret_detail);
/* The same for a write that comes back from an entry. Its expiries are converted already. */
bool service_queue_again(struct shard_service *service, const struct wire_request *request,
                         uint64_t now_ms, uint64_t *ret_detail);
/* Queues a write until it need not wait any more. */
bool service_block(struct shard_service *service, const struct wire_request *request,
                   uint64_t now_ms, uint64_t *ret_detail);
/* Tells whether a request that is held back waits for a lock or for a vnode. */
enum wire_cause service_block_cause(const struct shard_service *service,
                                    const struct wire_request *request);
/* Whether the request would open a stage during a drain or a gap. True: the request gets WIRE_CHECK_FAILED with SERVICE_PART_AGAIN. */
bool service_stage_gives_way(struct shard_service *service, const struct wire_request *request,
                             uint64_t now_ms);
#define SERVICE_PART_AGAIN ((uint64_t)WIRE_PART_AGAIN << 32)
/* Counts a read of this slot that has to wait. Until the first one, `locked` must be false. */
bool service_read_may_wait(struct shard_service *service, const struct service_reads *reads,
                           const struct wire_request *request, uint64_t now_ms,
                           uint64_t *ret_detail);
/* Answers a pending write WIRE_BUSY. It must be in no queue and no entry. */
void service_refuse_waiter(struct shard_service *service, const struct wire_request *request,
                           uint64_t detail, struct shard_turn *turn);
/* Lets the reads and writes go on that need not wait any more, and refuses those that may not. */
void service_unblock(struct shard_service *service, struct shard_turn *turn);
/* Whether a request or a transaction waits for a lock. */
bool service_locks_are_awaited(const struct shard_service *service);
/* Whether one of the checks with which the part begins fails in the applied state. False also if that is not known at once. */
bool service_has_failing_check(struct shard_service *service, const struct wire_request *part);
/* See `may_lock` in struct shard_leader_sink. */
bool service_may_lock(struct shard_service *service, const struct wire_request *part, bool is_own,
                      uint64_t now_ms);

/* service_rounds.c */

/* Notes that the request waits, so that new parts leave its keys alone. Each pass of service_unblock begins anew. */
void service_rounds_want(struct shard_service *service, const struct wire_request *request);
void service_rounds_forget_wanted(struct shard_service *service);
/* Whether a part goes back to its router without an entry. A part that is refused as a whole comes again at once, so
 * such parts would fill a busy log, ahead of the work for which they are refused. */
bool service_rounds_turn_away(struct shard_service *service, const struct wire_request *request,
                              uint64_t now_ms);
/* Returns the clock for shard_pending_clock of a write that comes now. */
uint64_t service_came_clock(const struct shard_service *service);
/* Whether the stored write need not wait for the parts that have its key now. */
bool service_write_passes_parts(struct shard_service *service, const struct wire_request *stored);
/* Writes what only the leader knows into the last request of `waiting`, which is a copy of this one: which operations of a
 * round's part are refused, or that a write passes parts. */
void service_rounds_mark(struct shard_service *service, const struct wire_request *request,
                         uint64_t now_ms);

/* service_backlog.c */

/* Whether a write that has passed the gate may be sent back to its router, because it still adds to an overload. */
bool service_is_paced(const struct wire_request *request);
/* Takes an admitted write that has just come, if it may not start now: puts it into the gate, or refuses it. */
bool service_gate_takes(struct shard_service *service, const struct wire_request *request,
                        uint64_t route, struct shard_turn *turn);
/* Starts the writes that need not wait any more, and refuses those that have waited too long. */
void service_gate_turn(struct shard_service *service, struct shard_turn *turn);
/* Empties the gate, and answers its writes NOT_LEADER. */
void service_gate_refuse(struct shard_service *service, struct shard_turn *turn);

/* service_turn.c */

/* Empties a queue and answers its requests NOT_LEADER, since they have done nothing. */
void service_waiting_refuse(struct shard_service *service, struct shard_waiting *waiting,
                            struct shard_turn *turn);

/* service_fetch.c */

/* Applies the decided entry if its rows are in memory. Statuses of shard_machine_apply. */
enum torc_status service_fetch_apply(struct shard_service *service,
                                     const struct shard_group_output *output,
                                     uint64_t now_ms) TORC_MUST_CHECK;
/* Asks for the rows of entries that the replica has accepted. Call it after the group's turn. */
void service_fetch_ahead(struct shard_service *service, uint64_t now_ms);
void service_fetch_release(struct shard_service *service);

/* service_recover.c */

/* The number of the recovery for which the node holds, or 0. */
static inline uint32_t service_hold(const struct shard_service *service)
{
    return service->config.hold == NULL ? 0 : *service->config.hold;
}
/* Tells the parts of the leader if that number has changed. Call it before they act. */
void service_follow_hold(struct shard_service *service, uint64_t now_ms);
/* Call it when the leadership ends, or when queued requests were dropped. */
void service_recover_reset(struct shard_service *service);
/* Queues the mark if it is due. Call it while the parts may act. */
void service_recover_turn(struct shard_service *service);
void service_recover_applied(struct shard_service *service, uint64_t number);

/* service_walks.c */

bool service_walks_have_room(const struct shard_service *service, uint64_t now_ms);
/* Takes a walk that may be answered from the present state, and answers it now or later. Needs room.
 * False: the walk must not run, and shard_machine_read says why. */
bool service_walks_begin(struct shard_service *service, const struct wire_request *request,
                         uint64_t stamp, uint64_t route, struct shard_turn *turn);
/* Lets the walks go on whose rows have come. */
void service_walks_turn(struct shard_service *service, struct shard_turn *turn);
bool service_walks_are_ready(const struct shard_service *service);
void service_walks_free(struct shard_service *service);

/* service_reads.c */
void service_list_append(const struct shard_service *service, struct service_list *list,
                         struct base_bytes item);
/* Begins one consensus read for these reads of a message, if there are any, or refuses them if there is no room. */
void service_reads_take(struct shard_service *service, const struct service_list *list,
                        enum consensus_read_mode mode, const struct shard_request_batch *batch,
                        struct shard_turn *turn);
/* Answers a STALE read from the current state, or adds it to `stale_reads` if its rows are missing.
 * False: this replica can do neither, for example because its state may be too old. */
bool service_reads_stale(struct shard_service *service, const struct wire_request *request,
                         uint64_t route, struct shard_turn *turn);
/* Parks the reads of `stale_reads`. Call it at the end of their message. */
void service_reads_park_stale(struct shard_service *service, uint64_t route,
                              struct shard_turn *turn);
/* Runs the parked reads again whose rows have come, and refuses those that have waited too long.
 * `acts`: this replica leads, and may act. Otherwise only STALE reads run. */
void service_reads_resume(struct shard_service *service, bool acts, struct shard_turn *turn);
/* Returns when service_reads_resume has something to do, as far as is known now. */
uint64_t service_reads_resume_at(const struct shard_service *service, bool acts);
/* A consensus read has ended: answers the reads that waited for it. */
void service_reads_done(struct shard_service *service, const struct consensus_read *read,
                        struct shard_turn *turn);
/* Answers all waiting reads NOT_LEADER, because the leadership is lost. */
void service_reads_refuse_all(struct shard_service *service, struct shard_turn *turn);
/* Answers the reads that waited for a lock or a vnode, as far as they need not wait any more. */
void service_reads_unlock(struct shard_service *service, struct shard_turn *turn);
/* Runs as many deferred walks as this turn has time for. */
void service_reads_walk_on(struct shard_service *service, struct shard_turn *turn);
/* Begins new consensus reads for all reads that need one, once the group's clock needs no TICK. */
void service_reads_begin_again(struct shard_service *service, struct shard_turn *turn);
void service_reads_check(const struct shard_service *service);

#endif /* TORC_SHARD_LEADER_SERVICE_INT_H */
