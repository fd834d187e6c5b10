/*
 * router/courier/courier_int -- the state of a courier, and the functions that its files share. The
 * lowest file comes first. README.md has the order of all files.
 */
#ifndef TORC_ROUTER_COURIER_COURIER_INT_H
#define TORC_ROUTER_COURIER_COURIER_INT_H

#include <stddef.h>
#include <stdint.h>

#include "lib/base/delay.h"
#include "lib/base/hash_table.h"
#include "lib/base/long_turns.h"
#include "lib/base/prng.h"
#include "ring/cluster/addresses.h"
#include "lib/base/builder.h"
#include "router/courier/courier.h"
#include "lib/value/cost.h"
#include "router/courier/cluster_choice.h"
#include "router/courier/health.h"
#include "router/courier/lane.h"
#include "router/courier/seed_answers.h"
#include "router/courier/settled.h"
#include "router/courier/users.h"
#include "lib/wire/body.h"
#include "lib/wire/paths.h"
#include "lib/wire/waits.h"

enum {
    ROUTER_LAST_TIME_AT = 32, /* Where the last time is in an encoded request. */
    /* A request of more bytes is large. It has one operation, or was added as a whole. */
    ROUTER_LARGE_MIN = 256 * 1024,
};

/* ---- Requests ---- */

/* Only router_request_enter (state.h) changes it. */
enum router_request_state {
    ROUTER_REQUEST_NEW = 0,  /* Is being made. In no list. */
    ROUTER_REQUEST_HELD,     /* Waits for an earlier request of its owner on its key. In no list. */
    ROUTER_REQUEST_UNROUTED, /* Waits for a map, or until route_at_us, in courier->unrouted. */
    ROUTER_REQUEST_THROTTLED, /* Waits for room or for the end of a pause, in a queue of its lane. */
    ROUTER_REQUEST_WAITING,   /* Waits to be sent, in group->waiting. */
    ROUTER_REQUEST_SENT,      /* Was sent to the leader, and is in group->sent. */
    ROUTER_REQUEST_ENDED,     /* Its recipients get their outcomes, or it is spare. */
};

/* `sink.done` gets `call` and `part` with the outcome of an operation. */
struct router_recipient {
    void *call;
    uint32_t part;
    bool writes;
};

struct router_share {
    size_t recipient_count, bytes_size;
};

struct router_request {
    enum router_request_state state;
    bool keyed;       /* Goes to the group of a key or token. If false, it only waits for a map. */
    bool ordered;     /* Later requests of its owner on its key wait for it. */
    bool whole;       /* All its operations have one recipient, and one outcome. */
    bool is_part;     /* Its outcome goes to a read over several groups (split_read.c). */
    bool stale;       /* Any replica may answer it. */
    bool needs_round; /* Voters have not confirmed an earlier answer. */
    /* is_question: the courier itself asks whether a disk of the group is full, and no client gets
     * the outcome. has_questions: the request waits for such questions (full_disk.c). */
    bool is_question, has_questions;
    bool is_light;                 /* See router_lanes_set_light. */
    bool has_reservations;         /* As in router_courier_request. */
    bool is_divisible, may_shrink; /* The same. */
    uint8_t queue;                 /* enum router_queue, while it is THROTTLED. */
    uint8_t lane_kind;             /* enum router_lane_kind, by its operations alone. */
    bool writes;                   /* An operation may change something. */
    uint16_t tag;                  /* The high bits of its number (lib/wire/owed.h). */
    uint32_t published_events;     /* See router_notifications_published. */
    struct value_cost cost;        /* The cost of its operations, if it is not whole. */
    /* The request was sent, and contains its last time (docs/understand/writes.md#retries). Its bytes
     * never change again, since all copies must be equal. */
    bool stamped;
    int64_t clock_lead_ms; /* The group's clock minus the courier's, as that last time assumes. */
    /* The courier gave up waiting for a copy that nobody has refused. That copy may still be
     * executed. */
    bool in_doubt;
    bool saves_time; /* Its last time lies well before its deadline (send.c). */
    /* Its deadline was put off so often, to wait for its outcome. Its last time has then passed. */
    uint8_t extension_count;
    /* Requests of one owner with one key_hash keep their order. */
    uint64_t number, owner, key_hash;
    /* For a whole request: where in `bytes` the operation begins whose key decides the group. */
    size_t route_at;
    /* Only of a whole request. Others have one operation for each recipient. */
    uint16_t op_count;
    struct router_group *group; /* The group that it waits for or was sent to; NULL: none yet. */
    uint64_t created_us, deadline_us, sent_at_us;
    uint64_t joined_us;            /* When the last operation joined the first one. 0: none has. */
    uint64_t instant;              /* As in struct router_courier_request. */
    struct router_settled settled; /* `group` had named this before that instant. */
    uint32_t spent_us;             /* As in struct router_courier_request. */
    uint32_t timeout_us;           /* Its whole timeout. Set when that has passed. */
    uint64_t no_time_us;  /* When a leader first refused it for lack of the time. 0: never. */
    uint64_t serial;      /* Orders requests with the same deadline. */
    size_t deadline_rank; /* Its place in courier->deadlines. */
    uint32_t sent_node, sent_incarnation;
    const char *reason; /* Why the newest copy has failed; NULL: it has not. */
    uint32_t pauses;    /* How often it has waited because no group owned its vnode. */
    uint32_t work;
    uint64_t route_at_us;          /* UNROUTED with a map: when to ask the owner again. */
    struct router_share stuck;     /* Its part of courier->stuck. */
    struct router_lane *lane;      /* In `group`. NULL: it was never routed. */
    size_t *counted_in;            /* The sum of that lane that includes `work`. NULL: none does. */
    struct router_booking booking; /* While it is HELD. */
    struct base_builder bytes;
    struct router_recipient *recipients; /* One for each operation, or one for a whole request. */
    size_t recipient_count, recipient_capacity;
    struct router_request *previous, *next; /* In the list of its state. */
    /* The next request of its owner on its key. It waits until this one has ended. */
    struct router_request *held;
    uint64_t slow_at_us;        /* If it is ordered, its command is slow from then on. */
    struct router_trace *trace; /* waits.h. Mostly NULL. */
};

/* When its timeout began. */
static inline uint64_t router_request_began_us(const struct router_request *request)
{
    return request->created_us - base_earlier(request->created_us, request->spent_us);
}

/* A large request has a message of its own, and its payload is not copied. */
static inline bool router_request_is_large(const struct router_request *request)
{
    return request->bytes.size > ROUTER_LARGE_MIN;
}

/* The operations of a request, for wire_op_next. */
static inline struct wire_request router_request_encoded(const struct router_request *request)
{
    return (struct wire_request){.op_count = request->op_count,
                                 .ops =
                                     base_bytes_of(request->bytes.data + WIRE_REQUEST_HEADER_SIZE,
                                                   request->bytes.size - WIRE_REQUEST_HEADER_SIZE)};
}

struct router_request_list {
    struct router_request *first, *last;
    size_t count;
};

/* ---- Groups ---- */

enum { ROUTER_NO_LEADER = UINT32_MAX };

struct router_replica {
    uint32_t node, peer;
    /* The newest incarnation in the node's messages. 0: there was no message. */
    uint32_t incarnation;
    uint64_t incarnation_us; /* When its first message came. */
    uint64_t sequence;       /* The number of requests that were sent to that incarnation. */
    uint64_t credit;         /* `sequence` may rise up to this. */
    uint64_t write_credit;   /* The same for writes that add data. */
    uint64_t hello_at_us;    /* When the last HELLO was sent. */
    /* When the newest HELLO was sent that the node has answered. 0: it has answered none. */
    uint64_t echo_us;
    uint64_t copied_us; /* When it got copies of stale reads. 0: it has replied since. */
    bool hello_wanted;
    uint64_t question;                     /* The last one about this replica. */
    struct wire_confirmation confirmation; /* The answer to the latest question that has one. */
    uint64_t doubt_until_us, doubt_us;     /* See router_voters_doubt. The second is the pause. */
    bool explains; /* By its last WELCOME, the node explains slow requests. */
};

/* The reserve is computed anew even if the credit has not risen. A leader may repeat its credit until the
 * courier has used all of it, and writes would then wait for ever. */
static inline void router_replica_take_credit(struct router_replica *replica, uint64_t credit)
{
    enum { RESERVED_SHARE = 32 };
    credit = credit > replica->credit ? credit : replica->credit;
    replica->credit = credit;
    replica->write_credit =
        credit - (credit - base_earlier(credit, replica->sequence)) / RESERVED_SHARE;
}

enum { ROUTER_SHORTAGE_SIZE = 160, ROUTER_NO_TIME_SIZE = WIRE_NO_TIME_TEXT_SIZE + 64 };

enum router_queue {
    ROUTER_QUEUE_LIGHT, /* Light requests that were sent before, and writes that seek their outcome. */
    ROUTER_QUEUE_SENT_BEFORE,
    ROUTER_QUEUE_LARGE,
    ROUTER_QUEUE_SMALL,
    ROUTER_QUEUE_COUNT,
};

enum { ROUTER_SMALL_WORK_MAX = 1024 };

struct router_lane {
    struct router_group *group;
    enum router_lane_kind kind;
    struct router_window window;
    /* The work of its requests: in the window, past the window for light clients, and in the queues. */
    size_t work, light_work, queued_work;
    struct router_request_list queues[ROUTER_QUEUE_COUNT];
    uint64_t passed_us; /* When a request last entered the window. */
    uint64_t answered_us,
        answered_sent_us;    /* When the last result came, and when its request was sent. */
    uint64_t stalled_us;     /* When work last timed out without any result in its time. */
    uint64_t pause_until_us; /* The leader was busy. */
    uint32_t busy_rounds;
    size_t peak_work; /* The highest `work` since the limit last decayed. */
    uint64_t decay_at_us;
    uint64_t part_round; /* The last round that had a part for this lane, */
    size_t part_work;    /* and the work of that part. */

    size_t booked[2];        /* The work of the bookings, by is_light. */
    size_t overbooking;      /* Bookings may exceed the window by so much. */
    uint64_t booked_out_us;  /* When they last took all their room. */
    uint16_t generations[2]; /* By is_light. Bookings of earlier generations have expired. */
    uint64_t booked_us,
        expired_us; /* When one that is not light last began, and when all those last expired. */
    uint64_t period_us, period_end_us;
};

/* Requests that were sent before go first, those of light clients before all others, and then the oldest one. */
static inline struct router_request *router_lane_first(const struct router_lane *lane)
{
    struct router_request *large = lane->queues[ROUTER_QUEUE_LARGE].first;
    struct router_request *small = lane->queues[ROUTER_QUEUE_SMALL].first;
    if (lane->queues[ROUTER_QUEUE_LIGHT].first != NULL)
        return lane->queues[ROUTER_QUEUE_LIGHT].first;
    if (lane->queues[ROUTER_QUEUE_SENT_BEFORE].first != NULL)
        return lane->queues[ROUTER_QUEUE_SENT_BEFORE].first;
    return small == NULL || (large != NULL && large->serial < small->serial) ? large : small;
}

struct router_group {
    uint32_t id;
    struct router_replica replicas[CLUSTER_REPLICAS_MAX];
    uint32_t replica_count;
    uint32_t voter_count; /* The map calls the first so many replicas voters. */
    uint32_t leader;      /* The index of the replica that claims to lead, or ROUTER_NO_LEADER. */
    uint64_t led_us;      /* When `leader` was last set. */
    uint64_t clock;       /* The highest clock in any message; 0: none. */
    uint64_t stamp; /* The clock with which the leader would stamp an entry, at stamp_at_us. */
    uint64_t stamp_at_us;
    uint64_t clock_ahead_ms;      /* As in the newest Reply of a leader. */
    uint64_t request_time_max_ms; /* 0: unknown. */
    struct router_request_list waiting, sent;
    uint64_t silent_since_us; /* Since then, requests are under way and no answer has come. */
    /* Without a leader the courier asks all replicas in rounds which node leads. The times of the
     * next round and of the last one (0: none), and how many rounds had no answer. */
    uint64_t probe_at_us, probed_us;
    uint32_t probe_rounds;
    bool is_handed_over; /* The last leader has said itself that it no longer leads. */
    bool is_refused; /* Since a leader was last found, a node has had no place for this courier. */
    struct router_lane lanes[ROUTER_LANE_COUNT];
    bool has_full_lane;           /* False: no lane is nearly full, or has a queue. */
    uint64_t slow_reads_until_us; /* Until then its writes get a shorter queue. */
    uint64_t overfull_us;         /* When a lane last had more than a window in its queues. */
    uint64_t resend_us;           /* A request is sent again after so long without an answer. */
    struct base_delay delay; /* The sum for the links to the leader and from it to other nodes. */
    uint64_t answered_us;    /* When the leader last sent an answer; 0: never. */
    uint64_t asked_us; /* When the leader got the first HELLO since then; 0: it has got none. */
    /* When a request timed out although the leader had answered nothing at all since it was added.
     * 0: the leader has answered since. */
    uint64_t given_up_us;
    /* The group refuses writes that add data, because the disk of a node is nearly full. `shortage`
     * names the node. The text also stays afterwards, since outcomes point to it. */
    bool read_only;
    char shortage[ROUTER_SHORTAGE_SIZE];
    /* By the newest reply, the node does not know the time. Replies have given that reason since
     * `no_time_since_us`. The text of the error stays afterwards, too. */
    bool lacks_time;
    bool may_be_cut_off; /* As in that reply. */
    uint64_t no_time_since_us;
    char no_time[ROUTER_NO_TIME_SIZE];
    uint64_t questioned_for; /* The last request for which the group was asked about its disks. */
    /* While no leader answers, stale reads go to the other replicas in turn: the next replica, and
     * when it gets them. */
    uint32_t stale_next;
    uint64_t stale_at_us;
    struct router_claimed *claimed; /* Answers that wait for confirmations, the oldest first. */
    uint32_t claimed_voters;        /* How many voters the last claim has named. 0: unknown. */
    uint64_t rounds_until_us;       /* Until then, no read goes without a round. */
    struct router_settled_history settled;
    struct router_timeouts timeouts;
    struct router_group *removed_next;
    struct router_group_health health;
};

/* Whether a full window or a busy leader has held back the request's lane since the request began. */
static inline bool router_request_is_held_back(const struct router_request *request)
{
    const struct router_lane *lane = request->lane;
    uint64_t began_us = router_request_began_us(request);
    return lane != NULL && (lane->window.full_us > began_us || lane->pause_until_us > began_us);
}

/* Such a write waits in no lane, since its outcome would stay unknown. After its last time it needs no entry, and so no
 * room. One with a hard deadline must not wait even before that: a lane may not move during all the time that it has saved. */
static inline bool router_request_seeks_outcome(const struct router_request *request)
{
    return request->in_doubt && request->writes &&
           (request->saves_time ||
            base_get_le64(request->bytes.data + ROUTER_LAST_TIME_AT) < request->group->stamp);
}

/* ---- The whole ---- */

/* Requests that go to the leader of their group in this turn. They follow each other in group->sent. */
struct router_part {
    struct router_group *group;
    const struct router_request *first;
    uint64_t sequence; /* That of the first request. */
    uint32_t count;
    size_t size;       /* Bytes of the requests. */
    bool takes_claim;  /* It has reads that may go without a round, and has not left yet. */
    uint64_t question; /* Not 0: they do. */
    size_t next;       /* The index of the next part in its outbox. */
};

/* A group about which a peer is asked in this turn. */
struct router_asked {
    uint32_t peer, group;
    size_t earlier; /* The index of the one before it in its outbox. */
};

/* The next message with requests to a peer. All zero outside of router_courier_messages. */
struct router_outbox {
    size_t first, last, part_count; /* The first two are indexes of courier->parts. */
    size_t size;                    /* Bytes of the requests. */
    size_t last_asked, asked_count; /* The first is an index of courier->asked. */
    uint32_t node, incarnation;
};

/* How long a peer takes to answer questions (voters.c). */
struct router_trips {
    uint64_t asked_us;            /* When it got the last one. 0: never. */
    uint64_t awaited, awaited_us; /* The one that is being timed, and since when. 0: none. */
    /* The shortest round trips in the present window, and in the one before it. 0: none. */
    uint64_t least_us, earlier_us, window_end_us;
};

struct router_peer {
    char address[ROUTER_ADDRESS_SIZE_MAX];
    struct router_outbox outbox;
    struct router_trips trips;
    uint32_t speedup; /* The divisor of wire_bulk_ms for the path to it. 0: none. */
};

/* The users, and the change under way: users.c. */
struct router_users_copy {
    struct access_record record;
    uint64_t serial;
    uint64_t heard_version; /* The newest record that a node has said it has. */
    bool holds_map, is_released;
    bool is_denied; /* See router_courier_users_are_denied. */
    uint64_t fetch_at_us;
    uint32_t fetch_node; /* A node that has a newer record; 0: none is known. */
    size_t fetch_count;  /* Chooses the node otherwise. */

    /* The lease: users_lease.c. */
    struct router_grant {
        uint32_t node;
        uint64_t until_us;
    } grants[CLUSTER_REPLICAS_MAX]; /* By the place of the voter. */
    uint64_t lease_until_us;
    uint64_t asked_us, asked_version; /* The last request. 0: there was none. */
    uint64_t patient_until_us;        /* Commands wait for a lease until then. */
    uint64_t obeyed_version; /* No command under way was admitted wrongly by an older one. */
    bool has_denied_calls;

    enum {
        ROUTER_USERS_IDLE,
        ROUTER_USERS_SENDING,
        ROUTER_USERS_FETCHING, /* The change has its status, and waits for the newer record. */
        ROUTER_USERS_ENDED,
    } phase;
    struct router_users_change change;
    struct router_users_result result;
    char text[256];
    uint64_t base_version;
    uint64_t first_id, last_id; /* Each copy of the change has an id of its own. */
    size_t unanswered_count;
    uint64_t send_at_us;
    uint32_t leader_node; /* It leads the placement group; 0: unknown. */
    size_t voter_count;   /* Chooses the node otherwise. */
};

static inline bool router_users_are_behind(const struct router_users_copy *users,
                                           const struct router_map *map)
{
    return users->record.version < map->access_version ||
           users->record.version < users->heard_version;
}

/* Explains slow requests: waits.c. */
struct router_explainer {
    uint64_t slow_us;
    uint32_t explain_ms; /* For HELLOs. */
    struct base_long_turns long_turns;
    struct router_trace *spare;
    /* While a reply is taken: its answers, when it came, its unread runs, and the last run that was read. */
    const uint8_t *answers;
    uint64_t came_us;
    struct base_bytes runs;
    size_t run_first, run_end;
    struct wire_waits run;
    uint64_t run_us, unread_us;
};

/* The nodes' time: time.c. */
struct router_time {
    int64_t lead_us;         /* It is so far ahead of the monotonic clock. */
    uint64_t fresh_until_us; /* 0: no leader has told it yet. */
    uint64_t told_us;        /* The last result of router_courier_time_us. */
};

struct wire_session;

struct router_courier {
    const struct base_allocator *allocator;
    struct router_courier_config config;
    struct router_courier_sink sink;
    bool reports_writes;
    uint64_t forming_round, rounds_limited_until_us; /* See router_lane_fills. */
    bool adds_light;
    bool has_full_lane; /* As in any group. */
    struct base_prng prng;
    uint64_t arrived_us; /* When the client sent the operations that are added now; 0: unknown. */
    uint64_t now_us, wake_at_us;
    struct router_time time;

    struct router_cluster_choice choice;
    struct router_seed_answers seed_answers;
    struct router_map *first_map; /* Becomes the map once enough seeds have answered. */
    bool awaits_upgrade;          /* They have, but its level is too low. */
    struct router_map *map;
    struct router_group **groups; /* In the order of map->groups. */
    size_t group_count;
    struct router_group *removed; /* Groups of earlier maps. Outcomes still point to their texts. */
    struct router_peer *peers;    /* The seeds first. */
    size_t peer_count, peer_capacity, seed_peers;
    struct cluster_addresses addresses; /* These count instead of the map's. */
    uint64_t map_at_us;                 /* When to ask for a map, or to subscribe, again. */
    size_t map_refreshed;   /* Subscriptions so far. Chooses the node for the next one. */
    uint32_t map_ask_node;  /* A node with a newer map; 0: none is known. */
    uint64_t map_ask_at_us; /* When that node may be asked. */

    /* notifications.c */
    const struct wire_session *session; /* With the sequencer. NULL: the owner has no relay. */
    uint32_t former_events;             /* The setting of the map before. */
    uint64_t former_events_until_us;

    struct router_users_copy users;

    uint64_t doubted; /* See wire_publisher_doubt. */
    uint64_t number_last, serial_last, instant_last;
    size_t recipient_count, request_count, bytes_size; /* Under way. */
    size_t stale_count;                                /* Requests that any replica may answer. */
    struct router_request **deadlines; /* All requests, as a heap: the first deadline is on top. */
    size_t deadline_capacity;
    struct router_share stuck; /* Waits for keys that stay locked (locked_keys.c). */
    struct router_request_list unrouted;
    uint64_t unrouted_at_us; /* The lowest route_at_us of these, or an earlier time. */
    struct base_hash_table by_number, by_key;
    struct router_request *spare; /* Chained by next. */
    size_t spare_count;

    struct router_split_read *split_reads;
    size_t split_reads_size;  /* Bytes of values that they keep, or have room for. */
    uint64_t read_changed_us; /* When a key had last changed during such a read. 0: none has. */
    bool split_reads_wait;    /* Some may wait for room. */
    struct wire_arena *arena;
    struct base_builder bodies, payloads;
    /* Bytes of large requests and answers that were copied or sent in this turn. Copying them holds
     * up the loop. So after one of them, other large requests wait for the next turn. */
    size_t turn_large;
    bool large_delayed;
    size_t group_first; /* Modulo group_count: the group that sends first in this turn. */
    bool lingers;       /* No leader gets a request in this turn. */
    struct router_part *parts;
    size_t part_count, part_capacity;
    struct router_asked *asked;
    size_t asked_count, asked_capacity;
    uint64_t question; /* The number of the last one. */
    uint64_t
        busy_until_us;   /* Until then, the courier counts as having many operations under way. */
    size_t claimed_size; /* Bytes that all groups keep in `claimed`. */
    struct router_message *messages;
    size_t message_count, message_capacity;
    uint64_t received_at_report;  /* counters.messages_received at the last report. */
    size_t next_asked;            /* reports.c asks the map's nodes in turn, from this index on. */
    struct router_roster *roster; /* Borrowed. NULL: the owner has no cluster port. */
    struct router_courier_counters counters;
    struct router_explainer waits;
    struct wire_paths paths;
    uint64_t unasked_count; /* Answers without a request: reports of changes, and wakes. */
    struct wire_bulk bulk;  /* Its large messages. */
    struct wire_arena *forward_arena; /* NULL until the first FORWARD. */
    struct router_health health;
};

/* Whether each request ends at the beginning of the next turn, and not at its deadline. */
static inline bool router_courier_refuses_all(const struct router_courier *courier)
{
    return courier->choice.stopped || courier->users.holds_map || courier->awaits_upgrade;
}

/* Counts bytes that are copied in this turn. If they are many, large requests wait for the next. */
static inline void router_courier_large(struct router_courier *courier, size_t size)
{
    if (size > ROUTER_LARGE_MIN && !courier->large_delayed)
        courier->turn_large += size;
}

/* A write into a large value makes the shard store a piece again, or fill it with zeros, however short the request is. */
static inline uint32_t router_request_work(const struct router_courier *courier,
                                           const struct router_request *request)
{
    size_t count = request->whole ? request->op_count : request->recipient_count;
    size_t size = request->bytes.size + count * courier->config.op_work_extra;
    size_t patched_size = base_earlier(request->cost.size_min, ROUTER_WORK_OF_PIECE);
    return router_work_of(count, size > patched_size ? size : patched_size);
}

/* ---- list.c ---- */

/* Only for router_request_enter. */
void router_request_list_append(struct router_request_list *list, struct router_request *request);
void router_request_list_remove(struct router_request_list *list, struct router_request *request);
/* Moves a request of the list to its front. */
void router_request_list_put_first(struct router_request_list *list,
                                   struct router_request *request);

/* ---- deadlines.c ---- */

/* Both take O(log requests). */
void router_deadlines_add(struct router_courier *courier, struct router_request *request);
void router_deadlines_remove(struct router_courier *courier, struct router_request *request);
/* Asserts the order of the heap. */
void router_deadlines_check(const struct router_courier *courier);

/* ---- peers.c ---- */

/* Returns the number of the peer with this address. Adds the peer if it is new. */
uint32_t router_courier_peer(struct router_courier *courier, const char *address);
/* Does the same for the address at which a node of the map is reached. */
uint32_t router_courier_node_peer(struct router_courier *courier,
                                  const struct cluster_map_node *node);
const char *router_courier_node_address(const struct router_courier *courier,
                                        const struct cluster_map_node *node);

/* ---- lane.c ---- */

void router_lanes_init(struct router_group *group);
void router_lanes_change_leader(struct router_group *group);
/* Makes the request WAITING if the lane has room for it, and otherwise THROTTLED. */
void router_lane_add(struct router_courier *courier, struct router_lane *lane,
                     struct router_request *request);
/* Whether a request with so much work may enter the window now. router_lane_pass makes it WAITING. */
bool router_lane_lets_pass(const struct router_courier *courier, const struct router_lane *lane,
                           size_t work);
void router_lane_pass(struct router_courier *courier, struct router_request *request);
/* Whether an overloaded shard is unlikely to answer the request before its deadline. */
bool router_lane_is_too_late(const struct router_courier *courier,
                             const struct router_request *request);
/* Returns a request that may pass the full window now, or NULL: a light one, or a small one behind a large one.
 * router_lane_bypass makes a request WAITING in the room of light clients. */
struct router_request *router_lane_overtaker(const struct router_courier *courier,
                                             const struct router_lane *lane);
void router_lane_bypass(struct router_courier *courier, struct router_request *request);
/* Call it when an operation has joined a request that its lane counts. */
void router_lane_recount(struct router_courier *courier, struct router_request *request);
/* Gives the window the latency of a request whose result has come now. */
void router_lane_measure(struct router_courier *courier, const struct router_request *request);
/* Puts a request that the leader has refused into the queue, and pauses its lane. */
void router_lane_pause(struct router_courier *courier, struct router_request *request);
/* Makes all THROTTLED requests WAITING, for a caller that will route or end each of them. */
void router_lanes_flush(struct router_courier *courier, struct router_group *group);
/* Returns why work fails that has waited for the lane since then, and counts an overload. */
const char *router_lane_note_failure(struct router_courier *courier, const struct router_lane *lane,
                                     uint64_t since_us);
/* Call these at the beginning and end of a turn, if group->has_full_lane. The second returns when to wake. */
void router_lanes_turn(const struct router_courier *courier, struct router_group *group);
uint64_t router_lane_end_turn(struct router_courier *courier, struct router_lane *lane);

/* ---- group.c ---- */

struct router_group *router_group_new(struct router_courier *courier, uint32_t id);
struct router_group *router_courier_group(const struct router_courier *courier, uint32_t id);
/* The group that owns the operation's key, or the token at which it begins. If the group of a SUBSCRIBE has
 * gone, another one answers. */
uint32_t router_courier_op_group(const struct router_courier *courier, const struct wire_op *op);
/* Returns the index of the node's replica, or ROUTER_NO_LEADER. */
uint32_t router_group_replica(const struct router_group *group, uint32_t node);
/* Returns how far the group's clock is ahead of the courier's, by the newest message. */
int64_t router_group_clock_lead_ms(const struct router_courier *courier,
                                   const struct router_group *group);
/* Notes the clock of a message, and the stamp of a leader (else 0). */
void router_group_note_clock(struct router_courier *courier, struct router_group *group,
                             uint64_t clock, uint64_t stamp);

/* ---- outbox.c ---- */

/* The next turn has to come at this time or earlier. */
void router_courier_wake(struct router_courier *courier, uint64_t at_us);
/* Adds a message with this body. The caller sets the size of its payload, which is the end of
 * courier->payloads. */
struct router_message *router_courier_send(struct router_courier *courier, uint32_t peer,
                                           uint32_t node, enum wire_type type,
                                           const ProtobufCMessage *body);

/* ---- request.c ---- */

struct router_request *router_request_by_number(const struct router_courier *courier,
                                                uint64_t number);
/* The first unfinished request of an owner on a key. The later ones wait for it. */
struct router_request *router_request_by_key(const struct router_courier *courier, uint64_t owner,
                                             uint64_t key_hash);
/* Makes the request that first one. */
void router_request_insert_by_key(struct router_courier *courier, struct router_request *request);
/* Prefetches what the first `count` requests of the list need when they end. */
void router_requests_expect(const struct router_courier *courier,
                            const struct router_request_list *list, size_t count);
/* The cost of no operation. The router does not know the key's value, so that may have any size. */
struct value_cost router_cost_begin(const struct router_courier *courier);
void router_cost_add(const struct router_courier *courier, struct value_cost *cost,
                     const struct wire_op *op);
/* Both return a request in the state NEW, even if its deadline has passed. */
struct router_request *router_request_new(struct router_courier *courier, uint64_t deadline_us,
                                          uint8_t flags);
struct router_request *router_request_new_whole(struct router_courier *courier,
                                                const struct router_courier_request *added);
/* Makes a request for the same owner and key as `before`, which runs right after it. */
struct router_request *router_request_new_behind(struct router_courier *courier,
                                                 struct router_request *before);
/* Adds an operation to a request that is neither whole nor stamped. */
void router_request_append(struct router_courier *courier, struct router_request *request,
                           const struct wire_op *op, struct router_recipient recipient);
/* The number of its operations. */
size_t router_request_ops(const struct router_request *request);
/* Gives the request a new number. Its bytes have changed, and nodes take requests with the same
 * number for copies. */
void router_request_renumber(struct router_courier *courier, struct router_request *request);
/* Takes the request out of courier->stuck. */
void router_request_unstick(struct router_courier *courier, struct router_request *request);
/* Makes the request ENDED, and takes it out of all tables. Returns the request that becomes the first
 * on its key, or NULL. The caller must route that one. */
struct router_request *router_request_remove(struct router_courier *courier,
                                             struct router_request *request);
/* Keeps an ended request as a spare one, or frees it. */
void router_request_recycle(struct router_courier *courier, struct router_request *request);
void router_request_destroy(struct router_courier *courier, struct router_request *request);

/* ---- split_read.c ---- */

enum router_split_step {
    ROUTER_SPLIT_PENDING = 1, /* Other parts of the round are under way. */
    ROUTER_SPLIT_NEXT_ROUND,  /* The read has new parts to send. */
    /* The read has ended and is freed, or waits for room. Call router_split_reads_resume. */
    ROUTER_SPLIT_ROOM_FREED,
};

/* Plans the first round of a request that only reads, and has keys of several groups. */
struct router_split_read *router_split_read_new(struct router_courier *courier,
                                                const struct router_courier_request *request);
/* The requests of the present round. They borrow the read's memory. */
size_t router_split_read_part_count(const struct router_split_read *read);
struct router_courier_request router_split_read_part(struct router_split_read *read, uint32_t i);
/* Takes the outcome of a part. NULL: its keys are no longer in one group. */
enum router_split_step router_split_read_done(struct router_courier *courier,
                                              struct router_split_read *read, uint32_t part,
                                              const struct router_outcome *outcome);
/* Returns a waiting read for which there is room now, with new parts to send. NULL: there is none. */
struct router_split_read *router_split_reads_resume(struct router_courier *courier);
/* The call that gets the outcome of the whole read. */
void *router_split_read_call(const struct router_split_read *read);
void router_split_read_free(struct router_courier *courier, struct router_split_read *read);

/* ---- route.c ---- */

/* Makes the request wait for the group of its key, or for a map. May also end the request. */
void router_request_route(struct router_courier *courier, struct router_request *request);
/* Routes the request again at that time, or with the next map. Other requests pass it meanwhile. */
void router_request_postpone(struct router_courier *courier, struct router_request *request,
                             uint64_t until_us);
/* Routes the unrouted requests again: all, or those whose route_at_us has come. */
void router_requests_reroute(struct router_courier *courier, bool all);
/* Moves waiting requests whose keys the group no longer owns to the new owners. */
void router_courier_reroute(struct router_courier *courier, struct router_group *group);
/* The group that owns its key, as far as the router knows. */
struct router_group *router_request_owner(const struct router_courier *courier,
                                          const struct router_request *request);
/* Returns whether the request's keys belong to several groups. */
bool router_request_spans_groups(const struct router_courier *courier,
                                 const struct router_request *request);
/* Gives the first `count` recipients their outcomes. */
void router_request_tell(struct router_courier *courier, struct router_request *request,
                         const struct router_outcome *outcome, const struct wire_answer *answer,
                         size_t count);
/* Ends the request: all recipients get `outcome`, each with its own result when there is an answer.
 * The answer has the right number of results. */
void router_request_finish(struct router_courier *courier, struct router_request *request,
                           const struct router_outcome *outcome, const struct wire_answer *answer);

/* ---- failure.c ---- */

/* Whether the request writes, and a leader can tell its outcome after its last time. */
bool router_request_may_ask_outcome(const struct router_courier *courier,
                                    const struct router_request *request);
/* Whether that holds, and sink.needs_outcome holds for one of its callers. */
bool router_request_needs_outcome(const struct router_courier *courier,
                                  const struct router_request *request);
/* Ends a request whose deadline has passed, or lets it wait for its outcome. */
void router_request_expire(struct router_courier *courier, struct router_request *request);
/* Ends a request that has no answer. */
void router_request_fail(struct router_courier *courier, struct router_request *request);

/* ---- reshape.c ---- */

/* How many results of an answer can be used. An answer to several reads may lack room for a value.
 * Then only the results before that one count, or that one alone if it is the first. */
size_t router_request_fitting(const struct router_request *request,
                              const struct wire_answer *answer);
/* Ends the first `count` operations of a request that only reads. The others go out again, as a new
 * request in its place. */
void router_request_shorten(struct router_courier *courier, struct router_request *request,
                            const struct router_outcome *outcome, const struct wire_answer *answer,
                            size_t count);
/* Divides a request that is not whole into requests of at most `ops_max` operations, which keep their order.
 * All its copies must have been refused. */
void router_request_split(struct router_courier *courier, struct router_request *request,
                          size_t ops_max);
/* Sends a request anew, with another number and last time. All its copies must have been refused. */
void router_request_renew(struct router_courier *courier, struct router_request *request);

/* ---- full_disk.c ---- */

/* Learns from the leader's reply whether a disk of the group is nearly full. */
void router_group_note_disks(struct router_group *group, const Torc__Wire__Reply *reply);
/* Another group than its own may have refused a transaction for a full disk. So the request waits
 * while their leaders are asked, and is then sent again. False: there is nothing to ask. */
bool router_request_ask_disks(struct router_courier *courier, struct router_request *request);
/* The text about a full disk, of a group whose keys the request writes. */
const char *router_request_shortage(const struct router_courier *courier,
                                    const struct router_request *request);

/* ---- locked_keys.c ---- */

/* Handles a sent request that the leader has refused with this detail of WIRE_BUSY. */
void router_request_locked(struct router_courier *courier, struct router_request *request,
                           enum wire_busy_detail detail);

/* ---- time.c ---- */

/* The nodes' time in Unix milliseconds. 0: the sender does not lead, or lacks the time. */
uint64_t router_time_of_reply(const Torc__Wire__Reply *reply);
/* Takes that time from the reply to a request. */
void router_time_note(struct router_time *time, uint64_t time_ms, uint64_t asked_us,
                      uint64_t came_us);

/* ---- no_time.c ---- */

/* Learns from a reply whether its node knows the time. */
void router_group_note_no_time(const struct router_courier *courier, struct router_group *group,
                               const Torc__Wire__Reply *reply);
/* Whether the group's leader has lacked the time for so long that clients are refused. */
bool router_group_refuses_expiries(const struct router_courier *courier,
                                   const struct router_group *group);
void router_request_lacks_time(struct router_courier *courier, struct router_request *request);

/* ---- refusal.c ---- */

/* Takes an answer without a result to the request's newest copy. May end the request. */
void router_refusal_take(struct router_courier *courier, struct router_request *request,
                         const struct wire_answer *answer);

/* ---- leader.c ---- */

/* Sets the replicas of the group from the map. Replicas that stay keep their state. */
void router_group_update(struct router_courier *courier, struct router_group *group,
                         const struct router_map_group *row);
/* Called when the map no longer has the group. Its sent requests wait again. */
void router_group_retire(struct router_courier *courier, struct router_group *group);
/* Stops waiting for answers to copies that were sent up to `sent_until_us`. Their requests move to
 * the front of the waiting ones, in their order. They are in doubt, since a copy may still run. */
void router_leader_give_up_copies(struct router_courier *courier, struct router_group *group,
                                  uint64_t sent_until_us);
/* Returns the index of the replica that has sent the message, and notes whether it has restarted.
 * ROUTER_NO_LEADER: the message is rejected. */
uint32_t router_group_sender(struct router_courier *courier, struct router_group *group,
                             const struct wire_envelope *envelope);
void router_group_welcome(struct router_courier *courier, struct router_group *group,
                          const struct wire_envelope *envelope, const Torc__Wire__Welcome *welcome);
/* Call it after the answers of the leader's reply. The reply may say that another node leads. */
void router_leader_replied(struct router_courier *courier, struct router_group *group,
                           const Torc__Wire__Reply *reply);
/* Asks every replica which node leads, unless the last round was just now. */
void router_leader_probe(struct router_courier *courier, struct router_group *group);
void router_hello_send(struct router_courier *courier, struct router_group *group,
                       struct router_replica *replica);

/* ---- paths.c ---- */

/* A message that a node may have sent unasked does not show that the courier's messages arrive. So it counts only if
 * it is so large that answers may have waited behind it. */
static inline void router_paths_heard(struct router_courier *courier,
                                      const struct wire_envelope *envelope, bool is_unasked)
{
    if (!is_unasked || envelope->payload.size >= WIRE_BULK_SIZE_MIN)
        wire_paths_heard(&courier->paths, envelope);
}

void router_paths_follow_map(struct router_courier *courier);
void router_paths_probe(struct router_courier *courier);
/* The only copy of a request has been answered now. Request and answer have `size` bytes together. */
void router_paths_measure(struct router_courier *courier, const struct router_request *request,
                          size_t size);
/* Takes a WELCOME for no group. */
void router_paths_take_echo(struct router_courier *courier, const struct wire_envelope *envelope,
                            const Torc__Wire__Welcome *welcome);

/* ---- answers.c ---- */

void router_group_reply(struct router_courier *courier, struct router_group *group,
                        const struct wire_envelope *envelope, const Torc__Wire__Reply *reply);
void router_group_confirmation(struct router_courier *courier, struct router_group *group,
                               uint32_t node, const struct wire_confirmation *confirmation);
/* Makes the reads wait again whose answers no voters have confirmed in time. */
void router_group_expire_claims(struct router_courier *courier, struct router_group *group);

/* ---- stale_reads.c ---- */

void router_stale_reads_turn(struct router_courier *courier, struct router_group *group);

/* ---- linger.c ---- */

/* Returns true if the waiting requests stay for more to join them, and then lowers courier->wake_at_us. */
bool router_linger(struct router_courier *courier);

/* ---- release.c ---- */

/* Makes THROTTLED requests WAITING as far as their lanes have room, and renews has_full_lane. */
void router_lanes_release(struct router_courier *courier, struct router_group *group);

/* ---- send.c ---- */

/* Sends all that can be sent now, and lowers courier->wake_at_us to the time when more can be. */
void router_group_turn(struct router_courier *courier, struct router_group *group);

/* ---- users.c ---- */

/* A node of the served cluster has this version of the record. */
void router_users_hear(struct router_courier *courier, uint64_t version);
/* Whether the first map may be used now. The caller then adopts it. */
bool router_users_admit_first_map(struct router_courier *courier);
/* The courier changes to another cluster with the same id. */
void router_users_forget(struct router_courier *courier);
/* Whether router_users_receive may get this message. */
bool router_users_accept_sender(const struct router_courier *courier,
                                const struct wire_envelope *envelope);
/* Takes an ACCESS, or the answer to a change. False: the message is neither. */
bool router_users_receive(struct router_courier *courier, const struct wire_envelope *envelope,
                          const ProtobufCMessage *body);
void router_users_send(struct router_courier *courier);

/* ---- users_lease.c ---- */

void router_users_lease_send(struct router_courier *courier);
void router_users_lease_take(struct router_courier *courier, uint32_t node, uint64_t granted_us);
/* Has commands and output wait for a while, if the router has no lease. */
void router_users_lease_doubt(struct router_courier *courier);

static inline bool router_users_need_lease(const struct router_courier *courier)
{
    return courier->config.fetches_users && courier->map != NULL && !courier->choice.stopped &&
           courier->map->feature_level >= CLUSTER_LEVEL_SAFE;
}

static inline bool router_users_lack_lease(const struct router_courier *courier)
{
    return courier->now_us >= courier->users.lease_until_us && router_users_need_lease(courier);
}

/* ---- map_exchange.c ---- */

/* Begins to use the first map, if it is time. */
void router_courier_adopt_first_map(struct router_courier *courier);
/* Notes that a node has a map of this version. The courier asks for it if it is newer. */
void router_courier_map_version(struct router_courier *courier, uint32_t node, uint64_t version);
void router_map_exchange_receive(struct router_courier *courier, uint32_t node,
                                 const Torc__Wire__MapReply *reply, bool known_storage);
void router_map_exchange_turn(struct router_courier *courier);

#endif /* TORC_ROUTER_COURIER_COURIER_INT_H */
