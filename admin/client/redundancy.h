/*
 * admin/client/redundancy -- judges how many further replicas a shard could lose.
 */
#ifndef TORC_ADMIN_CLIENT_REDUNDANCY_H
#define TORC_ADMIN_CLIENT_REDUNDANCY_H

#include <jansson.h>

#include "admin/cli/text.h"
#include "admin/client/status.h"

enum admin_redundancy_state {
    ADMIN_REDUNDANCY_UNKNOWN, /* The map lacks the shard, or the shard is only starting. */
    ADMIN_REDUNDANCY_FULL,    /* All replicas work, however few the shard was given. */
    ADMIN_REDUNDANCY_REDUCED, /* Some are missing, and the shard could lose another. */
    ADMIN_REDUNDANCY_NONE,    /* Some are missing, and the shard could not lose another. */
    ADMIN_REDUNDANCY_LOST,    /* The shard has no majority. */
};

struct admin_redundancy {
    enum admin_redundancy_state state;
    uint32_t working, wanted; /* A working replica votes, and has the shard's data. */
};

struct admin_redundancy admin_redundancy_of(const struct admin_status *status, uint32_t id);

/* Whether the group is a shard that owns no vnode. */
bool admin_redundancy_group_is_empty(const struct admin_status *status, uint32_t id);
/* Whether such a shard has no leader yet, as after `shard add` or in a `grow`, and no key can miss one: no vnode has
 * begun to move there, and most of its nodes answer. That is no problem. */
bool admin_redundancy_group_starts(const struct admin_status *status, uint32_t id);

/* Names the shards that lack replicas, the worst first. The text is empty if none does. */
struct admin_text admin_redundancy_text(const struct admin_status *status);

void admin_redundancy_json_add(json_t *shard, const struct admin_status *status, uint32_t group);

#define ADMIN_REDUNDANCY_JSON_HELP                                                                 \
    "    redundancy        full, reduced (it lacks a replica, and could lose another), none (it\n" \
    "                      could not), lost (it has no majority), or null\n"                       \
    "    working_replicas, wanted_replicas   numbers, or null\n"

#endif /* TORC_ADMIN_CLIENT_REDUNDANCY_H */
