/*
 * tests/sim -- a whole cluster in one process, from one seed: the same seed gives the same run, to
 * the byte.
 *
 * The cores are those of the product, and they exchange the same bytes. Clocks, disks, networks and
 * clients are simulated. Read docs/change/simulator.md first. Each header is one part:
 *
 *   options.h  what a seed draws              faults.h    what goes wrong
 *   events.h   what happens when              operator.h  what torc-admin does meanwhile
 *   network.h  messages and links             ledger.h    what is decided, promised and synced
 *   host.h     a node; disk.h: its disk       witness.h   fills the ledger
 *   router.h   a router                       checks.h    the checkers
 *   client.h   clients; stream.h: over RESP   coverage.h  how often everything happened
 *   keys.h     what clients know of keys      trace.h     the events, for people
 *   jobs/      transactions over RESP         protocol.h  how Multi-Paxos and Raft differ
 *   zones.h    hosts and zones                recover.h   a lost majority
 *   stages.h   long transactions              bandwidth.h large values on slow links
 *   recording.h a recorder and its archive    overload/   more writes than the disks take
 *   partial/   one lasting fault             resize/     orders to grow, shrink and replace
 *   access.h   the access record              settings.h  settings that change at run time
 *   indexes.h  the indexes of names           old_logs/   disks of an old release
 *   rounds/    rounds of pipelines            messages/   publishers and subscribers
 *   lost_disks.h a second loss after a rebuild
 *
 * world.c runs the phases: the birth of the cluster, faults under load, and rest. After the last
 * fault every request must end, every key must be readable, and all replicas must reach the same
 * state.
 */
#ifndef TORC_TESTS_SIM_SIM_H
#define TORC_TESTS_SIM_SIM_H

#include "lib/base/hash.h"
#include "lib/base/prng.h"
#include "ring/cluster/map.h"
#include "ring/cluster/recovery.h"
#include "tests/lib/history/text.h"
#include "tests/sim/access.h"
#include "tests/sim/bandwidth.h"
#include "tests/sim/client.h"
#include "tests/sim/coverage.h"
#include "tests/sim/figures.h"
#include "tests/sim/host.h"
#include "tests/sim/lost_disks.h"
#include "tests/sim/moves.h"
#include "tests/sim/old_logs/old_logs.h"
#include "tests/sim/partial/fault.h"
#include "tests/sim/partial/verdict.h"
#include "tests/sim/recover.h"
#include "tests/sim/resize/resize.h"
#include "tests/sim/rounds/rounds.h"
#include "tests/sim/router.h"
#include "tests/sim/indexes.h"
#include "tests/sim/settings.h"
#include "tests/sim/stages.h"
#include "tests/sim/trace.h"
#include "tests/sim/zones.h"
#include "lib/wire/body.h"

struct ledger;

/* The state of a group after a slot, as the first replica had it that got there. */
struct sim_state {
    uint64_t hash;
    uint64_t rows; /* A hash of all rows. 0: check_snapshots.c has not looked. */
    bool known;
};

/* The owner of a vnode at the highest epoch seen. */
struct sim_owner {
    uint64_t epoch;
    uint32_t group;
};

struct sim {
    struct sim_options options;
    struct base_prng prng;
    struct base_prng driver_prng; /* See sim_driver_draw. */
    const struct base_allocator *allocator;
    uint64_t hash; /* Covers everything that has happened: equal runs have equal hashes. */
    bool born;     /* All groups serve, and faults may begin. */
    bool healed;   /* All faults have ended. */

    uint64_t now_us;
    uint64_t event_number;
    struct sim_event *heap;
    size_t heap_count, heap_capacity;

    /* The cluster. */
    struct wire_id cluster;
    struct cluster_map map;                          /* The first one. */
    struct cluster_map_group groups[SIM_GROUPS_MAX]; /* All groups that ever were. */
    uint64_t groups_version;                         /* They are as this map has them. */
    uint32_t group_last;                             /* The highest id of them. */
    struct sim_host hosts[SIM_NODES_MAX];
    struct sim_router routers[SIM_ROUTERS_MAX];
    struct sim_client clients[SIM_CLIENTS_MAX];
    char addresses[SIM_NODES_MAX][CLUSTER_ADDRESS_SIZE];
    const char *seeds[SIM_NODES_MAX]; /* The same, for routers to begin with. */
    uint64_t tool_number;             /* The number of the last message of the operator's tool. */
    struct { /* The level that `upgrade` asks for, and when it asks next. */
        uint32_t level;
        uint64_t at_us;
    } upgrade;
    struct sim_old_logs old_logs;

    /* The network. */
    bool cut[SIM_PLACES_MAX][SIM_PLACES_MAX]; /* [from][to] */
    struct sim_link links[SIM_PLACES_MAX][SIM_PLACES_MAX];
    uint64_t queued_until_us[SIM_PLACES_MAX]
                            [SIM_PLACES_MAX]; /* When each link has sent all that it has. */
    uint64_t next_delay_us;                   /* Added to the next message alone. */
    uint8_t *message;                         /* Scratch memory of a router or the tool. */
    size_t message_capacity;
    struct wire_arena *arena; /* Decoded messages. */

    /* Faults. */
    uint64_t happened;          /* Bits of enum sim_fault, in this run. */
    uint64_t quiet_until_us;    /* No faults until then. */
    uint64_t overload_until_us; /* Clients send without pauses. */
    struct {                    /* No faults at two nodes and between them, until until_us. */
        uint32_t host, witness;
        uint64_t until_us;
    } guard;
    struct { /* The election that has to follow a candidate's death. */
        uint32_t count, group, host;
        uint64_t lives; /* Stands for the nodes that have to agree. 0: they need not. */
        uint64_t until_us;
    } succession;
    struct { /* A leader that only one follower, the keeper, still supports. */
        uint32_t leader, leader_life, keeper, keeper_life;
        bool restarted;
    } usurped;
    struct partial_fault partial;
    struct sim_lost_disks lost_disks;

    /* Clients. */
    struct sim_caches *caches;     /* NULL without --caches. */
    struct sim_messages *messages; /* NULL without --messages. */
    struct sim_load *load;         /* NULL without --overload. */
    struct sim_canaries *canaries; /* NULL without --partial. */
    struct sim_jobs *jobs;
    struct sim_key *keys;
    uint32_t key_count;
    uint32_t keys_read; /* The keys before this one were read after the faults. */
    uint64_t operations_asked;
    uint64_t word_number, value_number; /* The last ones written: each value is unique. */
    uint64_t tick;                      /* Orders requests and answers of all clients. */
    struct {                            /* SCAN and DBSIZE after the faults. */
        bool waits, counting, over;
        uint64_t cursor;
        uint32_t job_keys;
        uint32_t patterns; /* Scans with a pattern that have begun. */
        char pattern[SIM_KEY_SIZE_MAX + 2];
    } scan;

    struct sim_recording *recording; /* NULL without --history, and after its end. */

    /* Facts for checkers. */
    struct ledger *ledger;
    struct history_set histories;
    struct sim_moves moves;
    struct sim_zones zones;
    struct sim_resize resize;
    struct sim_recovery recovery;
    struct sim_stages stages;
    struct sim_rounds *rounds;
    struct sim_bandwidth bandwidth;
    struct sim_settings settings;
    struct sim_indexes indexes;
    struct sim_access access;
    struct partial_verdict verdict;
    struct sim_owner owners[SIM_VNODES_MAX];
    struct sim_state *states[SIM_GROUPS_MAX]; /* By slot, counted from states_base. */
    size_t states_capacity[SIM_GROUPS_MAX];
    uint64_t states_base[SIM_GROUPS_MAX]; /* See sim_base_of. */
    uint32_t leaders[SIM_GROUPS_MAX];     /* Node ids. 0: none yet. */
    uint64_t clocks[SIM_GROUPS_MAX];      /* The highest clock of each group's states. */
    /* How far each group's clock is ahead by its leader's last reply, and the sum of all decreases of that lead. */
    uint64_t lead_ms[SIM_GROUPS_MAX], lead_lost_ms[SIM_GROUPS_MAX];
    uint64_t held_us_max; /* See check_clock_held. */
    bool leader_changed;

    /* Reports. */
    struct sim_coverage *coverage;
    struct sim_histogram *figures;    /* By enum sim_figure. */
    uint32_t serving[SIM_GROUPS_MAX]; /* Bits of nodes that serve as leaders. */
    uint64_t leaderless_since_us[SIM_GROUPS_MAX];
    bool is_alone; /* The run is no part of a batch, and may print figures. */
    bool trace;    /* Print each event. */
    struct sim_trace last[SIM_TRACE_MAX];
    uint64_t trace_count;
    const char *commit; /* The commit of the program. */
    /* See sim_miss. */
    const char *known_checker;   /* From the list of known failures, or NULL. */
    const char *sought_checkers; /* Not NULL: only these bounds of efficiency count. */
    bool keeps_going, has_missed, has_missed_known;
};

/* Creates the cluster's nodes, routers and clients, and schedules their first events. */
void sim_init(struct sim *sim, const struct sim_options *options, struct sim_coverage *coverage,
              struct sim_histogram figures[SIM_FIGURE_COUNT]);
/* Runs all phases. Returns the hash of the run. */
uint64_t sim_run(struct sim *sim);
void sim_run_until(struct sim *sim, uint64_t until_us);
void sim_fini(struct sim *sim);

/* Prints the seed, the checker's word, what it saw, the latest events and how to replay the run.
 * Then ends the process with status 1. */
[[noreturn]] __attribute__((format(printf, 3, 4))) void
sim_fail(const struct sim *sim, const char *checker, const char *format, ...);
/* The same for a bound of efficiency. It returns if the failure is a known one, and with --keep-going, so that
 * the checkers of safety see the rest of the run. */
__attribute__((format(printf, 3, 4))) void sim_miss(struct sim *sim, const char *checker,
                                                    const char *format, ...);

/* Every random decision of a run after its options. Both limits are included. */
uint64_t sim_draw(struct sim *sim, uint64_t min, uint64_t max);
bool sim_chance(struct sim *sim, uint32_t per_mille);
/* The same from a second stream, for stops, settings and what else only drivers do. A change to these decisions leaves
 * the numbers of the first stream as they are. */
uint64_t sim_driver_draw(struct sim *sim, uint64_t min, uint64_t max);
bool sim_driver_chance(struct sim *sim, uint32_t per_mille);
/* Adds a number to the run's hash. */
void sim_note(struct sim *sim, uint64_t number);

/* A recovery sets slots and versions to its base. Returns the last base at or below such a number. */
static inline uint64_t sim_base_of(uint64_t number)
{
    return number & ~(cluster_recovery_base(1) - 1);
}

/* Whether the routers have pipeline_order=strict. The others have `keys`. */
static inline bool sim_keeps_strict_order(const struct sim *sim)
{
    return sim->options.seed % (sim->options.narrowing.rounds ? 9 : 3) != 0;
}

/* Returns true if the run has this kind of fault. */
bool sim_has(const struct sim *sim, enum sim_fault fault);
/* Counts a fault that has happened. */
void sim_happened(struct sim *sim, enum sim_fault fault);
/* Returns how many kinds of fault have happened in this run. */
uint32_t sim_kinds(const struct sim *sim);

#endif /* TORC_TESTS_SIM_SIM_H */
