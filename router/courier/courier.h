/*
 * router/courier/courier -- sends operations to the leaders of their groups, and brings the answers
 * back.
 *
 * It knows groups, leaders, credits, retries and deadlines, and nothing of Redis: the C library
 * uses it too. Like the whole router it is a deterministic machine without sockets or clock.
 *
 * An operation has an owner, a connection. Operations of one owner on one key take effect in the
 * order in which they were added. Those that come while an earlier one is under way wait for its
 * answer, and then go together as one request. Operations on different keys go side by side.
 *
 * README.md has the states of a request.
 *
 * The operations of a request that is added as a whole (router_courier_add_request) take effect
 * together. It has one outcome, a deadline of its own, and no order with other requests.
 *
 * A request keeps its id and its bytes in all copies, so nodes run it at most once.
 */
#ifndef TORC_ROUTER_COURIER_COURIER_H
#define TORC_ROUTER_COURIER_COURIER_H

#include <stddef.h>
#include <stdint.h>

#include "lib/base/alloc.h"
#include "lib/base/bytes.h"
#include "lib/base/counters.h"
#include "lib/base/builder.h"
#include "lib/base/deadline.h"
#include "router/courier/map.h"
#include "router/courier/router_courier_counters.inc"
#include "router/settings/list.h"
#include "lib/wire/confirm.h"
#include "lib/wire/envelope.h"
#include "lib/wire/op.h"

struct router_courier; /* Opaque. */
struct base_long_turns;
struct wire_waits;

/* The longest timeout of a request. Nodes refuse a request whose last time is further ahead than
 * their request_time_max_ms (60 s by preset). The courier keeps an eighth of that for the
 * difference between clocks. When a cluster allows less than the timeout, a request ends after
 * seven eighths of what it allows. */
enum { ROUTER_TIMEOUT_MS_MAX = 50000 };

/* A write that may have run waits so long beyond its deadline while its leader answers. See also sink.needs_outcome. */
enum { ROUTER_OUTCOME_WAIT_S = 60 };

/* Size of the address of a seed, with its NUL. Addresses in cluster maps are shorter. */
enum { ROUTER_ADDRESS_SIZE_MAX = 256 };
static_assert((int)CLUSTER_ADDRESS_SIZE <= (int)ROUTER_ADDRESS_SIZE_MAX,
              "peers have room for both");

#define ROUTER_NEEDS_UPGRADE                                                                       \
    "the cluster's feature level is too low for this version: run `torc-admin upgrade`"

enum router_overload {
    ROUTER_OVERLOAD_UNSENT,
    ROUTER_OVERLOAD_PACED,
    ROUTER_OVERLOAD_BUSY,
    ROUTER_OVERLOAD_COUNT,
};
enum { ROUTER_OVERLOAD_REASON_SIZE = 80 };
extern const char router_overload_reasons[ROUTER_OVERLOAD_COUNT][ROUTER_OVERLOAD_REASON_SIZE];
#define ROUTER_OVERLOADED (router_overload_reasons[ROUTER_OVERLOAD_UNSENT])

/* Each operation, and each request that was added as a whole, has exactly one outcome. */
enum router_outcome_type {
    ROUTER_ANSWERED = 1, /* The operation ran: see `result`. */
    ROUTER_NOTHING_DONE, /* The deadline has passed or is too near. No copy has run, and none will. */
    ROUTER_UNKNOWN,      /* The deadline has passed. A copy may have run, or may run until the last
                            time of the request. */
    ROUTER_REFUSED,      /* Nothing was done, and a retry would not help now: see `status`. */
};

struct router_outcome {
    enum router_outcome_type type;
    const struct wire_result *result; /* ANSWERED. Valid until the call returns. */
    /* ANSWERED, for a request that was added as a whole, in place of the result: DONE with a result
     * for each operation, or CHECK_FAILED. Valid until the call returns. */
    const struct wire_answer *answer;
    uint64_t clock; /* ANSWERED: the group's clock when the operation ran. */
    uint64_t swaps; /* ANSWERED, with a result: how often databases were swapped by then. */
    /* ANSWERED, for a request with an instant: its keys have had these values ever since that instant. */
    bool is_unchanged;
    enum torc_status status; /* REFUSED. */
    /* Not ANSWERED: what the courier waited for. Valid as long as the courier. */
    const char *reason;
    uint32_t group;      /* 0: unknown. */
    uint32_t timeout_ms; /* The time that has passed. 0: request_timeout_ms. */
    /* ANSWERED: the node did not know the time, so `clock` may be far behind, and no expiry may be
     * computed from it. The text of the error for a write that would. NULL: the node knew the time. */
    const char *no_time;
    bool
        refuses_expiries; /* With `no_time`: that has lasted too long, so a further try is of no use. */
};

/* REFUSED, for a write that sink.is_unwanted has kept back. No other outcome has this `reason`. */
struct router_outcome router_outcome_withdrawn(void);
/* The `reason` of NOTHING_DONE for a request with WIRE_REQUEST_AVOIDS_PARTS that has met a part. */
extern const char router_keys_are_in_rounds[];
/* Whether its `reason` is one of router_overload_reasons. A copy of such a text is not. */
bool router_outcome_is_overload(const struct router_outcome *outcome);

/* Gets the outcomes. `done` may add operations, and must not free the courier. */
struct router_courier_sink {
    void (*done)(void *context, void *call, uint32_t part, const struct router_outcome *outcome);
    void *context;
    /* A leader has written a collection for which it had got a LISTEN. Some client has waited for it for so long. May
     * be NULL. */
    void (*wake)(void *context, uint64_t token, uint64_t waited_ms);
    /* A leader that has got a SUBSCRIBE has sent a report (lib/wire/changes.h). May be NULL. */
    void (*report)(void *context, uint32_t group, const struct wire_answer *answer);
    /* See router_courier_report_writes. It must not add operations. `clock`: every state of that
     * group whose clock is as high has the write. 0: the courier cannot tell, as for a transaction. */
    void (*wrote)(void *context, const struct wire_op *op, uint32_t group, uint64_t clock);
    /* `done` will probably get this call soon: a hint for prefetching. May be NULL. */
    void (*expect)(const void *call);
    /* Asked before a write is sent, for the first time or again. True: the write is not sent. It then ends with
     * router_outcome_withdrawn, unless an earlier copy `may_have_run`. Such a write waits for its deadline, and
     * is sent all the same if a wanted write shares its request or waits behind it. May be NULL. */
    bool (*is_unwanted)(void *context, const void *call, bool may_have_run);
    /* Whether the answer to the call's write may have the only copy of some data. Such a write is not sent to a silent
     * leader. If it may have run, it waits for its outcome up to ROUTER_OUTCOME_WAIT_S beyond its deadline. May be NULL. */
    bool (*needs_outcome)(void *context, const void *call);
    /* Other writes end at their deadline, even if their leader may yet answer: the caller has chosen that time. */
    bool has_hard_deadlines;
    /* See router_courier_explain. A request of the call that was made at `began_us` has ended, and `done`
     * follows. `waits` adds up to the time since then; NULL: the request was fast. */
    void (*waited)(void *context, void *call, uint64_t began_us, const struct wire_waits *waits);
};

enum { ROUTER_PUBLIC_KEY_SIZE = 32 };

/* The setting confirm_reads. */
enum router_confirm { ROUTER_CONFIRM_NEVER = 0, ROUTER_CONFIRM_AUTO, ROUTER_CONFIRM_ALWAYS };

/* Answers that a leader has given without a round, and what the courier takes for their proof. */
struct router_confirmed {
    uint32_t group, node;
    struct wire_claim claim;
    uint64_t question;
    struct base_bytes answers;
};

/* Which keyspace notifications the process publishes, of those that the cluster has turned on. */
enum router_notifies { ROUTER_NOTIFIES_ALL = 0, ROUTER_NOTIFIES_WRITES, ROUTER_NOTIFIES_NOTHING };

struct router_courier_config {
    struct wire_id cluster;
    struct wire_client_id client; /* Random, for each start of a process. */
    uint64_t seed;                /* Only spreads the probes of several routers over time. */
    const char *const *seeds;     /* Addresses of nodes. They may repeat. */
    size_t seed_count;
    bool fetches_users; /* For a router: router/courier/users.h. Without it no users are known. */
    bool sends_reports; /* The owner calls router_courier_report every second. */
    bool reports_calls; /* For a libtorc program that is no tool: router/libtorc/reports.h. */
    bool
        ignores_quotas; /* For torc-admin: a quota must not keep the operator from restoring data. */
    enum router_notifies notifies;
    ROUTER_SETTINGS(BASE_SETTING_SKIP, BASE_SETTING_SKIP, BASE_SETTING_FIELD)
    /* The first pause between two rounds in which all replicas are asked for the leader. It grows to
     * probe_max_ms. */
    uint32_t probe_ms;
    uint32_t probe_max_ms;
    uint32_t resend_ms; /* The first pause before the same leader gets another copy. It doubles. */
    size_t message_size_max; /* Payload of a REQUEST message. A larger request is sent alone. */
    uint32_t op_work_extra;  /* For tests, else 0: each operation takes so much more of a window. */
    bool has_key;            /* The process has an access key, with this public half: */
    uint8_t public_key[ROUTER_PUBLIC_KEY_SIZE];
    /* For the simulator, else NULL. It is told of confirmed answers before they are used. */
    void (*witness)(void *context, struct wire_client_id client,
                    const struct router_confirmed *confirmed);
    void *witness_context;
};

/* The key for HELLO and MAP_REQUEST. Empty if the process has none. */
static inline ProtobufCBinaryData router_courier_public_key(struct router_courier_config *config)
{
    return (ProtobufCBinaryData){.len = config->has_key ? ROUTER_PUBLIC_KEY_SIZE : 0,
                                 .data = config->public_key};
}

/* A message to send. The driver adds the head of the envelope. */
struct router_message {
    uint32_t peer;        /* Below router_courier_peer_count. */
    uint32_t node;        /* The id of the receiver; 0: unknown (a seed). */
    uint32_t incarnation; /* Only this start of the receiver may take it; 0: any may. */
    enum wire_type type;
    struct base_bytes body, payload;
};

/* clang-format off */
#define ROUTER_COURIER_COUNTERS(X)                                                                 \
    X(requests, "requests", TOTAL, "requests", "Requests to shards that have ended.")              \
    X(copies, "request_copies", TOTAL, "requests",                                                 \
      "Requests that were sent. A request that is sent again counts again.")                       \
    X(answered, NULL, TOTAL, "requests", "Requests that a shard has answered.")                    \
    X(unknown, "outcomes_unknown", TOTAL, "requests",                                              \
      "Requests whose deadline passed, and that may have run.")                                    \
    X(nothing_done, "outcomes_nothing_done", TOTAL, "requests",                                    \
      "Requests whose deadline passed, and that have not run and never will.")                     \
    X(refused, "outcomes_refused", TOTAL, "requests",                                              \
      "Requests that did nothing, and for which a retry would not help.")                          \
    X(busy, "answers_busy", TOTAL, "answers", "Answers that told the router to try again later.")  \
    X(not_leader, "answers_not_leader", TOTAL, "answers",                                          \
      "Answers of a node that does not lead the shard.")                                           \
    X(moved, "answers_moved", TOTAL, "answers", "Answers of a shard that does not own the key.")   \
    X(leader_changes, "leader_changes", TOTAL, "times",                                            \
      "How often the router learned of a new leader of a shard.")                         \
    X(messages_received, "messages_received", TOTAL, "messages", "Messages from nodes.")           \
    X(messages_rejected, "messages_rejected", TOTAL, "messages",                                   \
      "Messages that were malformed, of another cluster, or not asked for.")                       \
    ROUTER_COURIER_COUNTERS_FROM_FILES(X)
/* clang-format on */

struct router_courier_counters {
    ROUTER_COURIER_COUNTERS(BASE_COUNTER_FIELD)
};

/* The courier borrows the allocator, `sink` and config->seeds, and copies the rest of config. */
struct router_courier *router_courier_new(const struct base_allocator *allocator,
                                          const struct router_courier_config *config,
                                          struct router_courier_sink sink);
/* Operations under way get no outcome. NULL is a no-op. */
void router_courier_free(struct router_courier *courier);
/* Takes the COURIER rows of router/settings/list.h from `from`. Requests under way keep their deadlines. */
void router_courier_reconfigure(struct router_courier *courier,
                                const struct router_courier_config *from);

/* Begins a turn: ends requests whose deadline has passed. `now_us` must never go back. */
void router_courier_turn(struct router_courier *courier, uint64_t now_us);
/* The time of the present turn. */
uint64_t router_courier_now_us(const struct router_courier *courier);

/* The value of `knows_access` in messages: a map or a node has named an access record. While users are
 * stored, nodes refuse a router that does not say so, since it may have admitted anybody. */
bool router_courier_knows_access(const struct router_courier *courier);

/* ---- Operations ---- */

/* Whether there is room for `count` more operations with `size` bytes of keys and values in all. */
bool router_courier_has_room(const struct router_courier *courier, size_t count, size_t size);
/* Whether there would be room if nothing else were under way. */
bool router_courier_could_fit(const struct router_courier *courier, size_t count, size_t size);

/* Says when the client sent the operations that are added next. Usually their timeout begins when
 * they are added. But once a group has not answered for a whole timeout, it begins when they
 * arrived. Otherwise the commands of a long pipeline would time out a few at a time, and each few
 * would take a whole timeout. */
void router_courier_set_arrival(struct router_courier *courier, uint64_t arrived_us);
/* The deadline of work for this group that arrived at that time and is added now, by the same rule. */
uint64_t router_courier_deadline_us(const struct router_courier *courier, uint32_t group,
                                    uint64_t arrived_us);
/* Adds an operation on a key. `done` gets `call` and `part` with the outcome. */
void router_courier_add(struct router_courier *courier, uint64_t owner, const struct wire_op *op,
                        void *call, uint32_t part);
/* The same, but the operation keeps its order with all of the owner's that have this `sequence`, whatever their keys.
 * For router_courier_add the sequence is base_hash of the key. */
void router_courier_add_to_sequence(struct router_courier *courier, uint64_t owner,
                                    uint64_t sequence, const struct wire_op *op, void *call,
                                    uint32_t part);
/* Adds a SCAN, COUNT or CLEAR. It goes to the group that owns its first token, and has no order
 * with other operations. `done` is never called before this returns. */
void router_courier_add_walk(struct router_courier *courier, const struct wire_op *op, void *call,
                             uint32_t part);

/* Encodes an operation at the end of `ops`. */
static inline void router_ops_append(struct base_builder *ops, const struct wire_op *op)
{
    size_t size = wire_op_size(op);
    wire_op_write(base_builder_grow(ops, size), size, op);
}

struct router_courier_request {
    struct base_bytes ops; /* Encoded, as wire_request_read takes them. */
    uint16_t op_count;
    uint8_t flags;         /* WIRE_REQUEST_*. */
    bool has_reservations; /* Its transaction has reserved keys, so other writes may wait for it. */
    /* If a key stays locked, it ends at once with NOTHING_DONE, so that its caller can send the other keys apart. */
    bool is_divisible;
    bool
        may_shrink; /* It ends so too if it is far above router_lane_batch_max when its turn comes. */
    uint32_t staleness_ms; /* With WIRE_REQUEST_STALE. */
    uint64_t deadline_us;  /* By the clock of router_courier_turn. */
    uint32_t
        spent_us; /* So much of its timeout has passed before, in earlier steps of a transaction. */
    /* Not 0: from router_courier_instant, for a linearizable read in one group. See `is_unchanged`. */
    uint64_t instant;
    uint16_t tag; /* From wire_publisher_tag. */
    void *call;   /* `done` gets both with the outcome. */
    uint32_t part;
};
/* Returns a name for the present instant. All reads that are unchanged since one instant have seen one state of the
 * cluster, whatever their groups. */
uint64_t router_courier_instant(struct router_courier *courier);
/* Whether a read of several groups has so recently met a write, which costs it further rounds. */
bool router_courier_reads_changed_within(const struct router_courier *courier, uint64_t us);
/*
 * Adds a request whose operations take effect together, or not at all. It goes to the group of the
 * first key that it writes, which keeps its record, and has it committed by the groups of all its
 * keys. If it writes nothing, it reads all its keys at one instant.
 *
 * `done` may be called before this returns: with NOTHING_DONE when its deadline has passed.
 */
void router_courier_add_request(struct router_courier *courier,
                                const struct router_courier_request *added);

/* From now on, sink.wrote gets each operation that may have written, before its outcome goes out. Or no longer. */
void router_courier_report_writes(struct router_courier *courier, bool reports);
/* Whether an operation of this owner and sequence is under way. */
bool router_courier_has_sequence(const struct router_courier *courier, uint64_t owner,
                                 uint64_t sequence);
/* Returns the `call` of the last write in the request with this number. NULL: there is none under way. */
void *router_courier_writer(const struct router_courier *courier, uint64_t number);

/* Ends all operations, as if their deadlines had passed. `done` must not add any. */
void router_courier_abandon(struct router_courier *courier);

/* Waits for the first map. `done` gets `call` with part 0: with an empty result when there is a
 * map, or with NOTHING_DONE after the timeout of a request. Only while there is no map. */
void router_courier_await_map(struct router_courier *courier, void *call);

/* Whether the seeds know only maps below TORC_LEVEL_SERVED. The courier does not adopt those. It keeps asking, and
 * meanwhile refuses each request in the next turn, with TORC_UNSUPPORTED. */
bool router_courier_awaits_upgrade(const struct router_courier *courier);
/* Why no request can be sent: there is no map, or two clusters have the same id. NULL: requests can
 * be sent. The text changes with messages of nodes, and is valid as long as the courier. */
const char *router_courier_trouble(const struct router_courier *courier);
/* A warning for the operator that there is a second cluster with this id. Each warning is returned
 * once. NULL: there is no new one. Valid as long as the courier. */
const char *router_courier_warning(struct router_courier *courier);

/* ---- Slow requests ---- */

/* From now on sink.waited gets each request that ends `slow_us` or more after its arrival, and all that were
 * added as a whole or as a walk. BASE_NEVER: it gets none, as at first. */
void router_courier_explain(struct router_courier *courier, uint64_t slow_us);
/* Tells that the loop has not waited for events during this time. */
void router_courier_note_busy(struct router_courier *courier, uint64_t from_us, uint64_t until_us);
const struct base_long_turns *router_courier_long_turns(const struct router_courier *courier);

/* ---- The cluster ---- */

/* NULL until a seed has given a map, and the others have answered or had time to. NULL again for a
 * moment when the courier changes to an older cluster with the same id. */
const struct router_map *router_courier_map(const struct router_courier *courier);

/* The group that owns a key, as far as the courier knows. There must be a map. */
uint32_t router_courier_key_group(const struct router_courier *courier, struct base_bytes key);
/* The present clock of a group of the map, estimated from its leader's last message. */
uint64_t router_courier_group_clock(const struct router_courier *courier, uint32_t group);
/* How far the clock of that group was ahead of Unix time at its last answer
 * (docs/understand/time.md). */
uint64_t router_courier_clock_ahead_ms(const struct router_courier *courier, struct base_bytes key);
/* Whether a leader has told the nodes' time after this moment, or shortly before it. Any answer tells it. */
bool router_courier_has_time(const struct router_courier *courier, uint64_t since_us);
/* That time in Unix microseconds, once a leader has told it. It goes back only by more than 2 s. */
uint64_t router_courier_time_us(struct router_courier *courier);
/* Whether the courier knows no leader of a group of the map, or the leader has left a question unanswered for silence_ms. */
bool router_courier_misses_leader(const struct router_courier *courier, uint32_t id);
/* Asks a leader that has not answered since shortly before that moment. True until it has answered, or is missed. */
bool router_courier_asks_leader(struct router_courier *courier, uint32_t id, uint64_t since_us);
/* Takes a message of a node. Counts and drops a message that makes no sense here. */
void router_courier_receive(struct router_courier *courier, const struct wire_envelope *envelope);
/* Whether a message may count that came from this peer. A node answers requests only on the connection to
 * its own address. Any node may send a map: that is how the courier finds nodes that have moved. */
bool router_courier_admits(const struct router_courier *courier, uint32_t peer,
                           const struct wire_envelope *envelope);
/* Takes the answer out of a FORWARD. The caller then handles that answer like any other. It is valid as long as
 * `outer`, and until the next call. False: the message is rejected. */
bool router_courier_unwrap(struct router_courier *courier, const struct wire_envelope *outer,
                           struct wire_envelope *ret_inner);

/* Sends the report to the voters of the placement group, and returns their number. Each answers with a MAP.
 * Sends nothing while router_courier_trouble has a text. */
size_t router_courier_report(struct router_courier *courier, Torc__Wire__RouterReport *report);
/* Sends the counts to this node, which answers with a MAP. False: the map lacks the node, or there is trouble. */
bool router_courier_report_calls(struct router_courier *courier, uint32_t id,
                                 Torc__Wire__ClientCounts *calls);

/* The addresses of all peers: the seeds first, then nodes of any map so far. The address behind a
 * number never changes. */
size_t router_courier_peer_count(const struct router_courier *courier);
const char *router_courier_peer_address(const struct router_courier *courier, uint32_t peer);
/* Finds the peer with the present address of a node of the map. False: it is no peer yet. */
bool router_courier_find_peer(const struct router_courier *courier,
                              const struct cluster_map_node *node, uint32_t *ret_peer);

/* The messages to send now. Valid until the next call that changes the courier. */
size_t router_courier_messages(struct router_courier *courier,
                               const struct router_message **ret_messages);
/* When to call router_courier_turn at the latest; BASE_NEVER: no time is due. */
uint64_t router_courier_wake_at_us(const struct router_courier *courier);

/* ---- Looking ---- */

const struct router_courier_counters *router_courier_counters(const struct router_courier *courier);
size_t router_courier_inflight(const struct router_courier *courier);
/* Bytes of all requests under way. */
size_t router_courier_inflight_size(const struct router_courier *courier);
struct router_timeouts { /* Requests to one group whose deadline has passed. */
    uint64_t nothing_done, unknown;
    const char *reason; /* The last one waited for this. Valid as long as the courier. */
};
/* leader_node: 0 if the courier knows no leader. `waiting` and `sent` count requests. */
struct router_group_info {
    uint32_t group, leader_node;
    size_t waiting, sent;
    struct router_timeouts timeouts;
    /* It has no known leader, or one that lets requests time out unanswered. */
    bool is_unreachable;
};
bool router_courier_group_info(const struct router_courier *courier, size_t index,
                               struct router_group_info *ret_info);
/* Aborts on the first broken invariant. Takes time for each request. */
void router_courier_check(const struct router_courier *courier);

#endif /* TORC_ROUTER_COURIER_COURIER_H */
