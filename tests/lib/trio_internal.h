/*
 * tests/lib/trio_internal -- what the files of the trio share.
 */
#ifndef TORC_TESTS_LIB_TRIO_INTERNAL_H
#define TORC_TESTS_LIB_TRIO_INTERNAL_H

#include "lib/base/builder.h"
#include "tests/lib/trio.h"

enum { TRIO_GROUPS_MAX = 64, TRIO_VNODE_BITS = 6, TRIO_POOL_SIZE = 64 * 1024 * 1024 };
enum { TRIO_LOADS_MAX = 16, TRIO_RESTLESS_MAX = 50 };

struct trio_record { /* A record on the node's disk. */
    struct store_record record;
    uint8_t *payload;
};

struct trio_host {
    struct shard_node *node; /* NULL while the node is dead or retired. */
    struct base_pool pool;
    struct store_kv *kv;
    struct store_kv *fetcher; /* In front of `kv`; or NULL. */
    struct wire_id storage;
    uint32_t incarnation, taken_incarnation;
    bool is_renumbered; /* It runs as `number`, and not under its place in the trio. */
    uint32_t number, given_number;
    struct trio_record *disk;
    size_t disk_count, disk_capacity;
    /* By group: the disk no longer has entries up to this slot. */
    uint64_t trimmed[TRIO_GROUPS_MAX];
    uint64_t batch;
    size_t saved_count;
    uint64_t saved_batch;
    uint32_t saved_incarnation;
    bool isolated, holds;
    bool is_cut_from[TRIO_NODES + 1]; /* By sender. */
    /* Log batches that wait for trio_disk_hold(false). */
    struct shard_log_batch *held[TRIO_HELD_MAX];
    uint32_t held_count;
    struct shard_load loads[TRIO_LOADS_MAX]; /* Reads of the log that have not ended. */
    size_t load_count;
    /* Feature level that marks the data, and the one that waits to be stored. 0: none. */
    uint32_t level, held_level;
    bool loses_marks;
    struct base_builder note; /* The last note of a ready. */
    struct base_builder lineage, saved_lineage, seen;
    uint64_t start_count; /* Also counts the starts on a disk that was rolled back. */
    const char *fatal;
    char fatal_text[512];
    bool retired;
    uint32_t restless_turns; /* Consecutive turns that asked for the next one at once. */
};

struct trio_message {
    uint32_t from, to; /* Node ids. 0: the client. */
    /* Route by which the receiver answers: the sender's node id, or TRIO_CLIENT_ROUTE. */
    uint64_t route;
    bool on_dealer; /* An answer, which arrives on the connection that the receiver opened. */
    uint8_t *bytes;
    size_t size;
};

struct trio {
    struct counting counting;
    const struct base_allocator *allocator;
    struct trio_host hosts[TRIO_NODES];
    uint32_t group_count, level; /* The first map has these. */
    struct wire_id cluster;
    struct cluster_map map;
    struct {
        uint32_t group; /* 0: no answer named an owner, so the first map's counts. */
        uint64_t epoch;
    } learned[1 << TRIO_VNODE_BITS]; /* By vnode: the owner that an answer or a newer map named. */
    const struct access_caller *caller;
    struct base_builder last_bytes; /* The newest message to the client. Empty: it was taken. */
    struct wire_envelope last;
    void (*take)(void *context, struct base_bytes message);
    void *take_context;
    void (*take_for_router)(uint32_t index, const struct wire_envelope *envelope);
    struct shard_audit audit;
    uint64_t audit_count;
    uint64_t now_ms;
    struct trio_message *queue;
    size_t queue_count, queue_capacity;
    uint64_t client_number, sequence;
    struct trio_answer answer;
    uint64_t answers, done;
    struct trio_result result;
    Torc__Wire__StatusReply *status;
    Torc__Wire__Welcome *welcome;
    enum wire_type lost;
    uint32_t lost_from;
    uint64_t sent[UINT8_MAX + 1], sent_to_a_life[UINT8_MAX + 1];
    uint64_t loads, syncs;
    uint32_t load_interval_ms;
    bool checks_rarely;
    size_t largest;
    struct shard_node_config config;
    struct wire_arena *arena;
};

/* The disk of a host, in trio_disk.c. */
void trio_host_store(struct trio *trio, struct trio_host *host, struct shard_log_batch *log);
void trio_host_mark(struct trio *trio, struct trio_host *host, uint32_t level);
bool trio_host_keeps(const struct trio_host *host, const struct store_record *record);
void trio_host_load(struct trio *trio, struct trio_host *host, const struct shard_load *load);

#endif /* TORC_TESTS_LIB_TRIO_INTERNAL_H */
