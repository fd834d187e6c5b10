/*
 * shard/store/driver/renewal -- the file DIR/renewal, which records that a node has given up the first
 * map of its cluster, so that `torc-admin init` can give it another one.
 *
 * RETIRED: the node takes part in nothing, even after a restart. Its log and state are unchanged,
 * so it would continue normally without the file. RESETTING: the log and the state are being
 * emptied. A node that starts at this stage empties both again from the beginning. The file is
 * replaced atomically, so a crash leaves either the old or the new one.
 */
#ifndef TORC_SHARD_STORE_DRIVER_RENEWAL_H
#define TORC_SHARD_STORE_DRIVER_RENEWAL_H

#include <stdint.h>

#include "lib/base/bytes.h"
#include "lib/base/status.h"
#include "shard/store/driver/directory.h"

#define STORE_RENEWAL_FILE "renewal"

enum store_renewal_stage { STORE_RENEWAL_RETIRED = 1, STORE_RENEWAL_RESETTING = 2 };

struct store_renewal {
    enum store_renewal_stage stage;
    uint64_t token;   /* Token of the last `init` that asked for this. */
    uint64_t birth;   /* Birth of the cluster whose map was given up. */
    uint64_t made_ms; /* When that cluster was made. */
    /* The encoded map. After store_renewal_read, store_renewal_free frees it. */
    struct base_bytes map;
};

/* Durable if it returns true. Otherwise the old file still exists, and errno has the reason. */
bool store_renewal_write(const char *path, const struct store_renewal *renewal);
/* TORC_NOT_FOUND: there is no file. TORC_DAMAGED: the file is damaged. TORC_IO. */
enum torc_status store_renewal_read(const char *path,
                                    struct store_renewal *ret_renewal) TORC_MUST_CHECK;
void store_renewal_free(struct store_renewal *renewal);
/* Durable if it returns true, also if there was no file. Otherwise errno has the reason. */
bool store_renewal_remove(const char *path);

/*
 * Empties the log and the state, like store_directory_format, but keeps the storage id and raises
 * the incarnation. The caller must write RESETTING before the call and remove the file after it.
 * `make_state` works as in store_directory_format. Returns TORC_IO, with errno set, or the status
 * of make_state.
 */
enum torc_status store_renewal_reset(struct store_directory *directory,
                                     enum torc_status (*make_state)(void *context,
                                                                    const char *state_path),
                                     void *context) TORC_MUST_CHECK;

/* Empties the log and the state of a node that stays in its cluster. Unlike after a reset, the
 * numbers of the log's batches go on (store_log_begin_anew). If the call fails or the process dies,
 * the call must be repeated. Statuses as above, and TORC_FULL. */
enum torc_status store_renewal_empty(struct store_directory *directory,
                                     enum torc_status (*make_state)(void *context,
                                                                    const char *state_path),
                                     void *context) TORC_MUST_CHECK;

#endif /* TORC_SHARD_STORE_DRIVER_RENEWAL_H */
