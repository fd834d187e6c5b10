/*
 * router/courier/seed_answers -- whether enough seeds have answered for the first map to be used.
 *
 * Two clusters may have the same id (cluster_choice.h). A courier that took the first map to arrive
 * would sometimes serve the younger cluster, which lacks the data. So it waits for every seed. For
 * silent ones it waits only a short time from the first map on.
 */
#ifndef TORC_ROUTER_COURIER_SEED_ANSWERS_H
#define TORC_ROUTER_COURIER_SEED_ANSWERS_H

#include <stddef.h>
#include <stdint.h>

#include "lib/base/deadline.h"
#include "lib/wire/envelope.h"

enum {
    ROUTER_SEED_ANSWERS_MAX = 64, /* So many answers are enough, even with more seeds. */
    ROUTER_SEED_ANSWERS_WAIT_US = 250 * 1000,
};

struct router_seed_answers {
    size_t seed_count;
    /* The nodes that have answered. An answer does not say which seed's address it belongs to, so
     * the courier counts distinct nodes. */
    struct {
        uint32_t node;
        struct wire_id storage;
    } seen[ROUTER_SEED_ANSWERS_MAX];
    size_t seen_count;
    uint64_t end_us; /* The courier waits for no seed after this; BASE_NEVER: no map has arrived. */
};

void router_seed_answers_init(struct router_seed_answers *answers, size_t seed_count);
/* Notes that a node has answered, with a map or without one. */
void router_seed_answers_add(struct router_seed_answers *answers, uint32_t node,
                             const struct wire_id *storage);
/* Notes that a map has arrived. The time for silent seeds begins with the first one. */
void router_seed_answers_map_arrived(struct router_seed_answers *answers, uint64_t now_us);
/* Whether the map may be used. */
bool router_seed_answers_suffice(const struct router_seed_answers *answers, uint64_t now_us);

#endif /* TORC_ROUTER_COURIER_SEED_ANSWERS_H */
