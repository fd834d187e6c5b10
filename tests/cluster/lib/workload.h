/*
 * tests/cluster/lib/workload -- client threads that read, write, delete and increment a few keys,
 * and record their operations. Afterwards, tests/lib/history judges the history of each key.
 *
 * There are four kinds of keys:
 * - "r0" and so on are read and written, each time with a new value.
 * - "n0" and so on are counters, which are only incremented and read. At the end, each must be at
 *   least the sum of the acknowledged additions, and at most that plus those of unknown outcome.
 * - "d0" and so on are also deleted. Only a few threads use them, since such histories are hard to
 *   judge.
 * - "u0.0" and so on are written once. All acknowledged ones must exist at the end.
 */
#ifndef TORC_TESTS_CLUSTER_LIB_WORKLOAD_H
#define TORC_TESTS_CLUSTER_LIB_WORKLOAD_H

#include <stddef.h>
#include <stdint.h>

struct workload; /* Opaque. */

struct workload_options {
    uint16_t port;
    /* Begins the names of all keys, so that two loads do not share keys. NULL: no prefix. */
    const char *prefix;
    unsigned threads;
    unsigned registers, counters, deleted; /* Number of keys of each kind. */
    unsigned once_percent;                 /* Share of commands that write a new key. */
    unsigned timeout_ms;                   /* For one command. */
    unsigned pause_us;                     /* Pause of a thread between two commands. 0: none. */
    unsigned ops_per_key_max; /* Limit for each key, so that its history can be judged quickly. */
    uint64_t seed;
};

struct workload_counts {
    uint64_t acknowledged, refused, unknown;
    uint64_t once;          /* Number of acknowledged keys that are written once. */
    uint64_t last_write_ns; /* Time (cluster_now_ns) of the newest acknowledged write. */
};

/* Starts the threads. */
struct workload *workload_start(const struct workload_options *options);
/* Returns the counts so far. */
struct workload_counts workload_counts(struct workload *workload);
/* Waits until `more` further operations are acknowledged. Fails the test after timeout_ms. */
void workload_wait(struct workload *workload, uint64_t more, uint64_t timeout_ms);
/* Ends the threads. Each finishes its present command. */
void workload_end(struct workload *workload);

/*
 * Call this after workload_end, while the cluster serves. Reads every key once more, adds the read
 * to the key's history, and judges all histories. Returns false if a write is lost or a history is
 * not linearizable. ret_reason then names the key and the reason. Fails the test if a history
 * cannot be judged.
 */
bool workload_judge(struct workload *workload, char *ret_reason, size_t reason_size);
/* Does the same, but fails the test if anything is wrong. */
void workload_check(struct workload *workload);
void workload_free(struct workload *workload);

#endif /* TORC_TESTS_CLUSTER_LIB_WORKLOAD_H */
