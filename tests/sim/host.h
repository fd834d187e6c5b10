/*
 * tests/sim/host -- a node: the product's core with the loop, clocks and disk that a run gives it.
 * host.c does what shard/driver/host.c does.
 *
 * A *life* is the time from a start of a process to its end. Events and answers that belong to an
 * earlier life are dropped.
 */
#ifndef TORC_TESTS_SIM_HOST_H
#define TORC_TESTS_SIM_HOST_H

#include "shard/node/health/clock_watch.h"
#include "shard/store/state/cache.h"
#include "shard/store/state/gather.h"
#include "shard/store/log/log.h"
#include "tests/sim/store/sim_kv.h"
#include "tests/sim/access.h"
#include "tests/sim/disk.h"
#include "tests/sim/events.h"
#include "tests/sim/network.h"
#include "tests/sim/overload/volume.h"

/* Steps at which a fault can kill a node. */
enum sim_point {
    SIM_POINT_NONE,
    SIM_POINT_DISK,    /* At an operation of the log's disk. */
    SIM_POINT_SYNCED,  /* The log is synced, and the node has not learned it. */
    SIM_POINT_TOLD,    /* The node has learned it, and has not acted on it. */
    SIM_POINT_APPLIED, /* The state is written and the log has its batch, but nothing was sent. */
    SIM_POINT_SENDING, /* Some messages of the turn were sent. */
};

struct sim_trap {
    enum sim_point point;
    uint64_t left; /* The node passes the point so many times before it dies there. */
    bool power;
};

/* Which disk a node runs on. Unless that is its own and nothing durable is missing, the node has
 * forgotten promises, and must take no part in consensus. */
enum sim_identity {
    SIM_GENUINE,
    SIM_WIPED,     /* An empty disk with another storage id. */
    SIM_OLD_COPY,  /* An old copy of its own disk. */
    SIM_TAIL_LOST, /* Its own, without the newest batches that the disk had called durable. */
    SIM_LEFT_OUT,  /* Its own, but a recovery has given the node up. See check_recover.c. */
};

/* The file in which a node notes its part in a recovery. */
struct sim_note {
    uint8_t bytes[512];
    size_t size;
    uint32_t number;    /* The recovery. 0: none. */
    uint32_t survivors; /* Bits of nodes. */
    uint32_t members;   /* sim_recovery.members, when the node took the number. */
};

struct sim_host {
    uint32_t index, id; /* id is index + 1. */
    uint32_t life;      /* Counts starts, those that failed included. */
    enum sim_identity identity;
    struct shard_node *node; /* NULL: down. */
    const char *fatal;       /* The error with which the node ended by itself. */
    bool lost;               /* It never starts again: its disk cannot be trusted. */
    bool starts_late;        /* Its first start is after the birth of the cluster. */

    /* The loop. */
    uint64_t turn_us; /* When the next turn is. UINT64_MAX: none is planned. */
    uint64_t turns;
    uint64_t reads_end_us; /* When reads of the state's files end next. 0: none is in flight. */
    uint32_t idle_turns;   /* Turns in a row that had nothing to do. */
    uint64_t idle_steps;   /* The steps of the state's iterators up to the last turn. */
    bool paused;
    struct sim_event *deferred; /* Events that arrived while the node was paused. */
    size_t deferred_count, deferred_capacity;
    struct sim_trap trap;
    uint64_t woke_us;            /* Since when an event waits for the next turn. 0: none does. */
    uint32_t settings_version;   /* See sim_settings. */
    struct {                     /* See fault_stops.c. Times are those of its monotonic clock. */
        uint64_t signal_ms;      /* 0: no stop is under way. */
        uint32_t awaited_groups; /* Bits of groups that it led, and must wait for. */
        uint64_t heard_ms[SIM_NODES_MAX]; /* The last message of consensus from each peer. */
    } stop;

    /* Clocks. The monotonic one showed clock_ms at clock_at_us, and has run at clock_rate since. */
    uint64_t clock_ms, clock_at_us;
    uint32_t clock_rate; /* In thousandths of the true rate. */
    uint32_t usual_rate; /* The value of clock_rate while no fault changes it. */
    int64_t wall_error_ms;
    struct sim_clock_steps { /* Before each of the next turns, the monotonic clock jumps ahead. */
        uint32_t count, ms;
        bool moves_wall;
    } clock_steps;
    bool has_gained_time; /* Its monotonic clock has jumped ahead or run fast. */
    uint64_t frozen_ms;   /* Not 0: a pause stops the monotonic clock, which shows this. */
    bool has_missed_time; /* Such a pause has ended, and the node has not had a turn since. */
    struct shard_clock_watch clock_watch;
    int64_t watched_error_ms; /* wall_error_ms in the last turn. */

    /* Storage. */
    struct base_pool pool; /* Entries in memory. */
    struct store_sim_device *device;
    struct store_device interface;
    struct store_superblock superblock;
    struct sim_note note;
    struct sim_lineage_files files;
    uint32_t taken_incarnation; /* The next start takes a higher one. */
    struct sim_access_file access;
    struct store_log *log; /* NULL: down. */
    struct store_kv *kv;
    /* In front of kv: each of these reads the one before it. NULL: down. */
    struct store_kv *fetcher, *filter, *cache, *gather;
    struct shard_recovery *recovery; /* Only while it starts. */
    struct sim_job next_job, current_job;
    bool storing;                 /* The storage thread works on current_job. */
    struct store_record *records; /* Scratch memory of an append. */
    size_t records_capacity;
    uint8_t *buffer; /* Scratch memory of a read. */
    struct volume volume;
    uint64_t backlog_told_us; /* When the node last got the facts of its store. */
    struct sim_disk_copy old_disk;
    struct sim_disk_copy own_disk; /* Its own disk, kept while it runs on another one. */

    /* Faults that last for a while. */
    uint64_t drift_until_us, log_full_until_us, state_full_until_us, low_memory_until_us;
    uint64_t slow_until_us, slow_disk_until_us;
    uint64_t backlog_file_size; /* See fault_backlog.c. 0: no backlog. */
    uint32_t slow_us;           /* Added to each turn. */
    uint32_t slow_factor;       /* Multiplies the time of each disk job. */
    bool state_busy;            /* The state refuses writes in this turn. */
    enum sim_fault disk_fault;  /* Planned for its disk. SIM_FAULT_COUNT: none. */
    uint64_t disk_faults_met;   /* Already counted in the coverage table. */
    bool disk_failed;           /* The last disk operation met a planned error. */
    bool ignores_syncs;         /* The disk reports success and does nothing. */
    bool ignored_syncs;         /* It did so once: a power loss may lose durable data. */
    bool cut_off_at_transfer;   /* When it asks another node to take over, its links are cut. */
    uint64_t late_transfers_until_us; /* Until then, requests to take over are delayed. */
    uint32_t recovery_crashes;        /* Starts in a row that crashed. */

    /* Damage that checkers have to allow for. At most a minority of a group's voters may forget
     * what their disks had called durable. If a majority did, lost writes would be no bug. */
    bool has_run_on_copy;    /* Starts of an old copy have used some of its incarnations. */
    bool may_forget;         /* This node belongs to that minority. */
    bool log_harmed;         /* A fault changed or dropped writes to its log. */
    bool is_copy_harmed;     /* The same holds for the old copy on which the node runs. */
    bool tail_may_be_lost;   /* The log may have lost its last batches without a trace. */
    uint32_t damaged_groups; /* Bits of groups whose replica here found its log damaged. */
    uint64_t damaged_slot[SIM_GROUPS_MAX]; /* The highest damaged slot. */
    uint32_t corrupt_groups; /* Bits of groups of which the state here has unreadable rows. */

    /* Facts about the node, for checkers. */
    bool is_disk_low;          /* This life was last told that its disk is nearly full. */
    uint64_t replace_after_ms; /* The setting that it has now. */
    uint64_t started_ms;       /* When this life began, by its monotonic clock. */
    uint64_t durable_batch;    /* The last batch that its disk called synced, in any life. */
    uint64_t end_batch;        /* The log that the last life left has no later batch. */
    uint32_t incarnation;      /* The highest so far. */
    uint64_t oldest_segment;   /* The log's first segment. */
    uint64_t pool_refused;     /* Refusals of its pool that were counted. */
    uint64_t map_version;      /* The newest map in this life. */
    struct {                   /* While it runs on a disk that has lost something: */
        uint32_t witness;      /* Index of a peer that remembers more. */
        uint64_t network_us;   /* It reaches no peer before this time. */
        uint32_t lone_starts;  /* So many more of its starts only write, and meet no peer. */
    } handshake;
    struct sim_seen seen[SIM_NODES_MAX];
    uint32_t
        told_starts[SIM_NODES_MAX];   /* The last incarnation of each peer that has told its id. */
    uint64_t applied[SIM_GROUPS_MAX]; /* The last slot that check_state.c looked at. */
    enum snapshot_stage stages[SIM_GROUPS_MAX]; /* After the last turn. */
    uint32_t steps[SIM_GROUPS_MAX]; /* The same for changes of members (fault_repairs.c). */
    uint64_t snapshot_slots[SIM_GROUPS_MAX]; /* The last snapshot of which it got rows. */
    uint64_t own_rounds[SIM_GROUPS_MAX]; /* The highest that this life has used in each group. */
    uint32_t vnode_next;                 /* The next vnode that check_owner.c looks at. */
};

void host_init(struct sim *sim, uint32_t index);
void host_fini(struct sim *sim, struct sim_host *host);
uint64_t host_now_ms(const struct sim *sim, const struct sim_host *host);
uint64_t host_wall_ms(const struct sim *sim, const struct sim_host *host);
uint64_t host_true_ms(const struct sim *sim); /* The time of a right wall clock. */
void host_clock_step(struct sim_host *host);  /* Takes the next of `clock_steps`, if any. */
void host_clock_set(struct sim *sim, struct sim_host *host, uint32_t rate);

void host_start(struct sim *sim, struct sim_host *host);
void host_crash(struct sim *sim, struct sim_host *host, bool power);
/* Ends all faults of the node. What it has lost stays lost. */
void host_heal(struct sim *sim, struct sim_host *host);
/* Keeps an event of a paused node for host_resume, as the operating system would. */
void host_defer(struct sim *sim, struct sim_host *host, const struct sim_event *event);
/* Lets the time of such a turn pass. As in shard/driver/busy_beacons.c, the node meanwhile sends only beacons. */
void host_take_long_turn(struct sim *sim, struct sim_host *host, uint32_t turn_ms);
void host_resume(struct sim *sim, struct sim_host *host);

/* Does what the driver does once per second. */
void host_look(struct sim *sim, struct sim_host *host);
/* Returns true if the node's driver has a connection to the peer. */
bool host_knows_peer(const struct sim_host *host, uint32_t peer);

void host_turn(struct sim *sim, struct sim_host *host);
/* Plans a turn, unless an earlier one is planned. */
void host_turn_at(struct sim *sim, struct sim_host *host, uint64_t at_us);
void host_turn_soon(struct sim *sim, struct sim_host *host);
/* Gives the node a message. Returns true if the node accepted it. */
bool host_receive(struct sim *sim, struct sim_host *host, const struct sim_head *head,
                  const struct wire_envelope *envelope);
/* Returns the node that leads a group and serves requests, or NULL. */
struct sim_host *host_leader(struct sim *sim, uint32_t group);

#endif /* TORC_TESTS_SIM_HOST_H */
