/*
 * shard/store/state/intake -- computes how many bytes per second a store can take (docs/understand/overload.md#the-rate-of-a-store).
 *
 * A store has two queues: memtables wait for a flush, and the files of level 0 wait for a compaction.
 * One rule holds for both. The writers may use the room that is left in the queue, spread over the time
 * that the store needs for its backlog:
 *
 *     rate = measured speed * room / backlog
 *
 * The rate falls as the room shrinks, so the queue does not overflow, and the writers never stop. While
 * both queues are short there is no limit. The store does not enforce the rate: the node does, before
 * writes reach the log.
 */
#ifndef TORC_SHARD_STORE_STATE_INTAKE_H
#define TORC_SHARD_STORE_STATE_INTAKE_H

#include <stdint.h>

#define STORE_INTAKE_UNLIMITED UINT64_MAX

enum {
    STORE_INTAKE_INTERVAL_MS = 100,    /* The time between two updates while writes arrive. */
    STORE_INTAKE_RATE_MIN = 128 << 10, /* The lowest limit, unless files are below 1 MiB. */
    STORE_INTAKE_FREE_FILES = 16,      /* So many files in level 0 cause no limit. */
    STORE_INTAKE_FREE_GIB = 32,        /* This backlog causes no limit either. */
    STORE_INTAKE_FILES_MAX = 48,       /* Writers that keep to the rate leave fewer in level 0. */
};

/* The report of a store about itself. All zero: a store without a backlog. The totals only grow, also
 * in the middle of a flush or compaction, and may begin at any number. */
struct store_intake_facts {
    /* Total of the keys and values that the store has taken. The rate counts these bytes, which may
     * be many more or fewer than the bytes of the entries that caused them. */
    uint64_t written_bytes;

    uint64_t unflushed_bytes;     /* In memtables, with those that are being flushed. */
    uint64_t unflushed_bytes_max; /* With so many, the store refuses writes. */
    uint64_t flush_count;         /* Total of the flushes that have begun. */
    uint64_t flushed_bytes;       /* Total that flushes have written. */

    uint64_t file_size; /* The written bytes for which the settings expect a file in level 0. */
    uint64_t level0_files;
    uint64_t level0_backlog_bytes; /* The input of a compaction of level 0: levels 0 and 1. */
    uint64_t backlog_bytes;        /* The input of all due compactions, in all levels. */
    uint64_t compacted_bytes;      /* Total that compactions have read. */

    bool is_flushing, is_compacting;
    bool compactions_are_off; /* For a move, or for lack of disk space. */
    /* A flush has ended, but the totals of flushes have not grown. So the totals measure nothing. */
    bool are_calls_unseen;
};

enum store_intake_cause {
    STORE_INTAKE_NONE,
    STORE_INTAKE_COMPACTIONS,
    STORE_INTAKE_FLUSHES, /* The disk takes the memtables more slowly than they fill. */
};

struct store_intake_limit {
    enum store_intake_cause cause;
    uint64_t bytes_per_second; /* STORE_INTAKE_UNLIMITED exactly if there is no cause. */
};

/* All zero at first. Only intake.c uses the fields. */
struct store_intake {
    bool has_facts;
    struct store_intake_facts facts; /* The facts of the last update. */
    uint64_t updated_ms;
    uint64_t compaction_speed; /* Bytes per second while compactions run. */
    uint64_t measured_ms;      /* The time on which that speed rests. */
    uint64_t file_size;        /* The mean of the written bytes between two flushes. */
    uint64_t file_began_bytes; /* written_bytes when the last flush began. */
    uint64_t strictness;       /* 0: compactions set no limit. */
    /* The time, flushed_bytes and unflushed_bytes at the first update during the present flush. */
    uint64_t flush_seen_ms, flush_seen_bytes, flush_size;
    uint64_t flush_speed;     /* Bytes per second of the last slow flush. */
    uint64_t flush_speed_end; /* From this flush_count on, that speed is out of date. */
};

/* Returns the limit that holds until the next update. `now_ms` never falls. */
struct store_intake_limit store_intake_update(struct store_intake *intake,
                                              const struct store_intake_facts *facts,
                                              uint64_t now_ms);

#endif /* TORC_SHARD_STORE_STATE_INTAKE_H */
