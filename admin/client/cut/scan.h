/*
 * admin/client/cut/scan -- reads all rows of some vnodes from one shard, first the pages and then the keys, and compares
 * them with their checksums. The rows come in the order of the state, except that a split value may come later.
 */
#ifndef TORC_ADMIN_CLIENT_CUT_SCAN_H
#define TORC_ADMIN_CLIENT_CUT_SCAN_H

#include "admin/client/cut/snapshot.h"
#include "admin/client/cut/values.h"

struct cut_span {
    uint32_t shard, first_vnode, end_vnode;
    struct admin_shard_clock clock;
    struct shard_sum sums[CUT_PARTS];
    bool lacks_sums; /* The shard may still count its rows. */
    /* Not NULL: the scan leaves out the vnodes of other owners, and applies the overlay. */
    const struct cut_snapshot *snapshot;
};

struct cut_scan { /* It must not be moved. */
    struct cut_reader reader;
    struct cut_values values;
    struct cut_span span;
    int part;
    struct shard_sum sum;      /* The rows of the part so far. */
    struct base_builder first; /* The key at which the part goes on. */
    uint8_t end[SHARD_KEY_DATA_SIZE];
    size_t end_size;
    bool awaits_rows, is_joining;
    /* The next key that the overlay has in the part, or none, and the cursor behind it. */
    struct base_bytes changed;
    size_t changed_at;
};

/* `failure` is borrowed. */
void cut_scan_init(struct cut_scan *scan, struct cut_client *client, struct admin_error *failure,
                   struct cut_taker taker);
void cut_scan_fini(struct cut_scan *scan);
/* Drops what is left of the last span. */
void cut_scan_begin(struct cut_scan *scan, const struct cut_span *span, uint64_t cut,
                    uint32_t node);
/* Takes about one row. If the rows differ from their checksum, it tells that in `mismatch`, and returns ADMIN_FAILED. */
enum admin_step cut_scan_step(struct cut_scan *scan, struct admin_error *mismatch);

#endif /* TORC_ADMIN_CLIENT_CUT_SCAN_H */
