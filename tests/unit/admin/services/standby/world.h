/*
 * tests/unit/admin/services/standby/world -- a source, three real nodes in memory as its standby, and a loader between them.
 * A seed decides all. With faults, the network loses, delays and repeats the loader's messages, and nodes die.
 */
#ifndef TORC_TESTS_UNIT_ADMIN_SERVICES_STANDBY_WORLD_H
#define TORC_TESTS_UNIT_ADMIN_SERVICES_STANDBY_WORLD_H

#include "admin/services/standby/loader.h"
#include "tests/lib/trio_map.h"
#include "tests/unit/admin/services/standby/source.h"

/* The exit status with which a failed check ends the process. */
enum world_check {
    WORLD_ROWS = 10, /* An open or paused standby differs from its point. */
    WORLD_VERSIONS,  /* A version has come twice, or could. */
    WORLD_IDS,       /* The same for the id of a collection. */
    WORLD_LEAKS,     /* Pages, pieces or rows of the index stay when all keys have gone. */
    WORLD_PROGRESS,  /* The loader has failed without a reason. */
};

enum { WORLD_MESSAGES_MAX = 4096 };

struct world {
    struct base_prng prng;
    struct source source;
    struct trio *trio;
    struct cluster_map map; /* As the loader knows it. */
    struct admin_loader *loader;
    const struct admin_standby *standby;
    struct admin_loader_input input;
    bool has_faults;
    uint64_t kill_at_ms; /* From then on the loader's calls fail at once. */
    uint64_t rows_sent, user_copies;

    struct world_message {
        uint64_t due_ms;
        uint32_t node; /* 0: it is for the loader. */
        struct base_builder bytes;
    } messages[WORLD_MESSAGES_MAX];
    size_t message_count;
    struct wire_arena *arena;
    uint32_t faulty_node;
    uint64_t heal_at_ms, number;
    struct store_batch *seen; /* The rows that clients could read, by key and version. */
};

/* The standby has its mark, and the source has no point yet. */
struct world *world_new(uint64_t seed, uint32_t shard_count);
/* For the archive of another trio. `source` and the checks below need the usual number of vnodes. */
struct world *world_new_with(uint64_t seed, uint32_t shard_count, uint32_t vnode_bits);
void world_free(struct world *world);
void world_fail(enum world_check check, const char *format, ...)
    __attribute__((noreturn, format(printf, 2, 3)));

void world_run(struct world *world, uint64_t ms);
/* Replaces the loader by one that knows nothing. The requests of the old one may still arrive. */
void world_restart_loader(struct world *world);
/* Gives the cluster the mark of a standby that is not paused. */
void world_mark(struct world *world);
/* Ends all faults of nodes, and waits until all replicas agree. */
void world_settle(struct world *world);

/* Compares all replicas with the point of the loader's standby. */
void world_check_rows(struct world *world);
/* For an open standby: makes collections, deletes all keys, and looks for what is left. */
void world_check_use(struct world *world);

#endif /* TORC_TESTS_UNIT_ADMIN_SERVICES_STANDBY_WORLD_H */
