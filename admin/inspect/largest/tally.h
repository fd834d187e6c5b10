/*
 * admin/inspect/largest/tally -- keeps the largest of the keys that it is given, and adds all of them up by prefix.
 */
#ifndef TORC_ADMIN_INSPECT_LARGEST_TALLY_H
#define TORC_ADMIN_INSPECT_LARGEST_TALLY_H

#include "admin/client/key_sizes.h"
#include "lib/base/hash_table.h"

enum {
    ADMIN_TALLY_NAME_MAX = 128, /* Longer names and prefixes are cut. */
    /* The keys of further prefixes count for the empty one. A frequent prefix is found long before that. */
    ADMIN_TALLY_PREFIXES_MAX = 100000,
};

struct admin_tally_item { /* A key or a prefix. */
    uint64_t bytes, keys;
    uint64_t sampled_bytes, sampled_keys; /* The parts of these that stand for unread keys too. */
    enum base_type type;
    uint8_t database, size;
    bool is_cut;
    uint8_t name[ADMIN_TALLY_NAME_MAX];
};

struct admin_tally {
    size_t limit;
    uint64_t depth;
    struct admin_tally_item *keys, *prefixes;
    size_t key_count, prefix_count;
    uint64_t bytes_min;           /* `limit` of the keys are at least so large. */
    struct base_hash_table index; /* It finds the prefixes. */
};

/* A prefix ends with the last of the first `depth` colons or slashes in a name. */
struct admin_tally admin_tally_new(size_t limit, uint64_t depth);
void admin_tally_free(struct admin_tally *tally);
void admin_tally_add(struct admin_tally *tally, const struct admin_sized_key *key, bool is_sampled);
/* Leaves the `limit` largest of each list, the largest first. Each sampled key stands for `unread` further ones. */
void admin_tally_finish(struct admin_tally *tally, double unread);

#endif /* TORC_ADMIN_INSPECT_LARGEST_TALLY_H */
