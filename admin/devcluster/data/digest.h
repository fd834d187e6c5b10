/*
 * admin/devcluster/data/digest -- DIR/load.digest lists the keys that were loaded into a dev cluster, with the
 * XXH3-64 of each value, so that a later start can check whether they are still there.
 *
 *   torc-load 1 loading|loaded COUNT SOURCE
 *   0123456789abcdef<TAB>KEY
 *   ...
 *
 * The file is written, with the state "loading", before the first key is sent. So a later start
 * knows that a load was interrupted, and repeats it with the same data set. Writing a key twice is
 * harmless.
 */
#ifndef TORC_ADMIN_DEVCLUSTER_DATA_DIGEST_H
#define TORC_ADMIN_DEVCLUSTER_DATA_DIGEST_H

#include <stddef.h>
#include <stdint.h>

#include "lib/base/bytes.h"
#include "admin/devcluster/data/dataset.h"

enum admin_digest_state { ADMIN_DIGEST_NONE, ADMIN_DIGEST_LOADING, ADMIN_DIGEST_LOADED };

struct admin_digest_entry {
    struct base_bytes key; /* Points into the digest's text. */
    uint64_t hash;
};

struct admin_digest {
    enum admin_digest_state state;
    char source[256];
    struct admin_digest_entry *entries;
    size_t count;
    uint8_t *text;
    size_t text_size;
};

/* Reads the file. The state is ADMIN_DIGEST_NONE if there is no file. Returns 0, or 2 after it has
 * printed what is wrong, with the line. */
int admin_digest_read(const char *path, struct admin_digest *ret_digest);
void admin_digest_free(struct admin_digest *digest);
/* Replaces the file, and syncs it. Returns 0, or 1 after it has printed what is wrong. */
int admin_digest_write(const char *path, enum admin_digest_state state,
                       const struct admin_dataset *dataset);
/* Returns true if the data set has exactly these keys and values. */
bool admin_digest_matches(const struct admin_digest *digest, const struct admin_dataset *dataset);

#endif /* TORC_ADMIN_DEVCLUSTER_DATA_DIGEST_H */
