/*
 * admin/services/standby/feeder -- brings items of LOAD to the shards of a standby, as a machine without I/O or clock.
 *
 * Each shard has a queue, and at most one request under way. So a shard takes its items in order, whatever the network
 * does: all copies of a request have one number, and the next request is made only when a copy has been answered or
 * can no longer run. Items that may have run are sent again, which changes nothing.
 */
#ifndef TORC_ADMIN_SERVICES_STANDBY_FEEDER_H
#define TORC_ADMIN_SERVICES_STANDBY_FEEDER_H

#include "admin/client/requests.h"
#include "lib/wire/troubles.h"
#include "ring/cluster/map.h"
#include "shard/machine/format/load_items.h"

struct admin_feeder_config {
    const struct base_allocator *allocator;
    /* Borrowed. It may change, so that the feeder finds moved replicas. The shards and their vnodes are copied. */
    const struct cluster_map *map;
    uint64_t client; /* Random. */
    /* Requests have the numbers after this one. An answer names only its number, so earlier feeders on the same
     * connections must have used other ones. */
    uint64_t number;
    uint64_t version;  /* Shards with another version of the settings take no items. */
    size_t batch_size; /* The usual size of a request. 0: one that suits the number of shards. */
    admin_sender *send;
    void *context;
};

enum admin_feeder_status {
    ADMIN_FEEDER_OK,
    ADMIN_FEEDER_REPLACED, /* Another command has changed the settings. */
    ADMIN_FEEDER_COUNT_DIFFERS,
    ADMIN_FEEDER_TOO_LARGE, /* A row does not fit into a request. */
    ADMIN_FEEDER_REFUSED,
};

/* After a failure the feeder sends nothing more. */
struct admin_feeder_failure {
    enum admin_feeder_status status;
    size_t shard_at;
    enum wire_trouble why; /* Its only argument is the shard's id. */
};

struct admin_feeder; /* Opaque. */

struct admin_feeder *admin_feeder_new(const struct admin_feeder_config *config);
void admin_feeder_free(struct admin_feeder *feeder); /* NULL is a no-op. */

/* ---- Shards. They have the order of the map, without the placement group. ---- */

size_t admin_feeder_shard_count(const struct admin_feeder *feeder);
size_t admin_feeder_shard_of(const struct admin_feeder *feeder, uint32_t vnode);

struct admin_feeder_shard {
    uint32_t group;
    uint64_t layout;            /* As in struct admin_position. */
    uint64_t clock;             /* The shard's clock has been at least this. */
    struct base_bytes position; /* The answer to the last question. Valid until the next one. */
};
struct admin_feeder_shard admin_feeder_shard(const struct admin_feeder *feeder, size_t at);

/* ---- Work ---- */

/* Asks all shards for their positions. The queues must be empty. */
void admin_feeder_ask(struct admin_feeder *feeder);
/* Queues an item. True: the shard's queue is full, so drive the feeder until admin_feeder_has_room. */
bool admin_feeder_add(struct admin_feeder *feeder, size_t at, const struct shard_load_item *item);
bool admin_feeder_has_room(const struct admin_feeder *feeder, size_t at);

/* Sends what is due: full batches, and with `flushes` all items. Returns when it is due again. BASE_NEVER: no
 * request is under way. */
uint64_t admin_feeder_tick(struct admin_feeder *feeder, bool flushes, uint64_t now_ms);
/* Takes any message of a node. */
void admin_feeder_receive(struct admin_feeder *feeder, const struct wire_envelope *envelope,
                          const void *body, uint64_t now_ms);
/* A shard that has not executed its request for `patience_ms` counts as REFUSED, unless its leader says that it
 * is too busy. */
struct admin_feeder_failure admin_feeder_failure(const struct admin_feeder *feeder,
                                                 uint64_t patience_ms, uint64_t now_ms);

#endif /* TORC_ADMIN_SERVICES_STANDBY_FEEDER_H */
