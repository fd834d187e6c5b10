/*
 * shard/node/health/health_int -- the state of this part, and the functions that its files share.
 */
#ifndef TORC_SHARD_NODE_HEALTH_HEALTH_INT_H
#define TORC_SHARD_NODE_HEALTH_HEALTH_INT_H

#include "lib/base/assert.h"
#include "shard/node/health/health.h"
#include "shard/node/health/links.h"
#include "shard/node/health/slowness.h"

struct node_peer_pulse {
    uint64_t sent_ms, arrived_ms; /* The peer's newest pulse, by its clock and by this node's. */
    bool is_silent;               /* Resting groups were woken because the peer sends nothing. */
    uint32_t incarnation;         /* They were last woken for this one. */
};

struct node_pulse {
    uint64_t at_ms, to_all_at_ms;
    uint64_t turn_ms; /* The time of the previous turn. */
    uint32_t tick_ms; /* The time between two pulses. */
};

struct node_peer_waits {
    struct shard_delays trips;
    uint32_t peak_ms; /* The longest wait for the link to the peer in this second. */
};

struct node_waits {
    uint64_t unstored, unstored_size; /* Log batches that the driver has, and their bytes. */
    uint64_t waits_since_ms;          /* None of them has come back since then. */
    /* Batches since the last pulse, the sum of their times, and the longest time. */
    uint64_t stored, stored_ms, stored_ms_max;
    struct shard_delays syncs;
    struct node_timed_reads { /* See node_waits_note_reads. */
        uint64_t count, ended_at_count, age_ms, told_ms;
        uint32_t peak_ms; /* Since the last tick. */
        bool continues;
    } reads;
    struct shard_open_reads open_reads;
    uint64_t stalled_ms;    /* For so long the store has refused writes. */
    uint64_t second;        /* The peers' peak_ms cover this second. */
    uint64_t bulk_until_ms; /* Large messages may fill this node's links until then. */
    uint64_t busy_until_ms; /* Its log counts as busy until then, even if each batch is small. */
    uint64_t snapshot_bytes;
    struct shard_peaks peaks;

    /* The results of the last tick. */
    uint32_t disk_ms, link_ms; /* Medians. */
    bool ignores_links;        /* Its own bulk has filled them, so link_ms is not compared. */
    uint32_t reported_ms;      /* See shard_peaks_report. */
    struct node_wait {
        enum shard_slow_cause cause;
        uint32_t ms;
        bool continues;
    } longest; /* Among the waits that the load does not explain. */
};

struct node_peer_progress {
    uint32_t disk_ms, link_ms, wait_ms; /* From the peer's last pulse, */
    uint64_t sent_ms;                   /* which left at this time of the peer's clock, */
    uint32_t incarnation;               /* in this incarnation. */
    struct shard_slowness slowness;
    /* Since then, work of the store has made this node's syncs the longer ones. */
    uint64_t contended_from_ms;
    bool is_stuck; /* Its messages are long overdue, although a beacon has announced them. */
    uint64_t relapses_until_ms; /* Its pulses have lately had a long gap. */
    bool is_faster;             /* The peer should lead instead of this node. */
};

struct node_progress {
    bool is_slow;
    struct node_wait stall; /* The worst recent one, which names the cause. */
    uint64_t stall_until_ms;
    uint64_t probes_until_ms[SHARD_SLOW_CAUSES];
};

struct node_peer_health {
    uint32_t id;
    struct wire_id storage;
    struct node_room room;
    struct node_peer_pulse pulse;
    struct node_peer_waits waits;
    struct node_peer_progress progress;
};

struct node_replica_health {
    uint64_t handover_at_ms; /* It tries no hand-over before then. */
    uint64_t
        stop_at_ms; /* It is damaged and leads, and stops if it still does then. Else BASE_NEVER. */
    bool awaits_successor; /* The node stops, and has known no other leader since. */
    /* For balance.c. The rounds name leaderships of this replica; 0: none. */
    uint64_t led_round, pinned_round;
    uint64_t settled_ms; /* The leadership counts from then on. */
};

struct node_balance {
    uint64_t at_ms, troubled_ms;
    uint64_t starts;      /* The sum of the peers' incarnations, which shows a quick restart. */
    uint64_t places_hash; /* Names the members from which `preferred` was made. */
    uint32_t *preferred;  /* See cluster_leaders_prefer. */
    size_t capacity;
};

struct node_health {
    struct node_core *node;
    struct node_peer_health *peers; /* In the order of the core's peers. */
    size_t peer_count;
    struct node_links *links;
    struct node_room room; /* This node's disk. */
    uint64_t disk_size_bytes, disk_id, disk_step_bytes;
    struct node_pulse pulse;
    struct node_waits waits;
    struct node_progress progress;
    struct node_balance balance;
    uint64_t handover_at_ms;
    uint32_t handover_count;
    uint64_t stop_until_ms; /* A node that stops waits for other leaders until then. */
};

static inline struct node_peer_health *node_peer_health(const struct node_health *health,
                                                        const struct node_peer *peer)
{
    size_t at = (size_t)(peer - health->node->peers);
    TORC_ASSERT(at < health->peer_count && health->peers[at].id == peer->id);
    return &health->peers[at];
}

static inline struct node_replica_health *node_replica_health(const struct node_core *node,
                                                              struct node_replica *replica)
{
    if (replica->health == NULL) {
        replica->health = base_alloc(node->allocator, sizeof(*replica->health));
        *replica->health = (struct node_replica_health){.stop_at_ms = BASE_NEVER};
    }
    return replica->health;
}

/* damage.c: returns when it is due again. */
uint64_t node_damaged_turn(struct node_core *node);

/* waits.c */
void node_waits_heard(struct node_health *health, const struct node_peer *peer,
                      const Torc__Wire__Pulse *pulse);
/* Sets the results in health->waits. Call it while pulse.at_ms is the time at which this tick was due. */
void node_waits_tick(struct node_health *health);
/* Whether this node's log has lately been busy, and the peer seems to log less than three quarters as many bytes. */
bool node_waits_lacks_bulk(const struct node_health *health, const struct node_peer *peer);
/* The median sync of this node, as it counts beside this peer. Call it once in each tick. */
uint32_t node_waits_compared_disk_ms(const struct node_health *health,
                                     struct node_peer_progress *peer);

/* progress.c */
void node_progress_heard(struct node_health *health, const struct node_peer *peer,
                         const Torc__Wire__Pulse *pulse);
void node_progress_tick(struct node_health *health);
/* Fills in the fields about this node's speed. */
void node_progress_tell(const struct node_health *health, const struct node_peer *peer,
                        Torc__Wire__Pulse *pulse);

/* pulse.c: returns when it is due again. */
uint64_t node_pulse_turn(struct node_health *health);

/* handover.c: needs no timer of its own, because the pulse wakes the node. */
void node_handover_turn(struct node_health *health);

/* stop.c: the timers of the replicas wake the node. */
void node_stop_turn(struct node_health *health);

/* balance.c: needs no timer either. */
void node_balance_turn(struct node_health *health);
/* Sets and ends the pins that the message names. */
void node_balance_pin(struct node_core *node, const Torc__Wire__TransferLeaders *transfer);
void node_balance_fini(struct node_health *health);

#endif /* TORC_SHARD_NODE_HEALTH_HEALTH_INT_H */
