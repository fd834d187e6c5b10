/*
 * The feature level. A node takes a map only after it has marked its stored data with the map's
 * level.
 *
 * With such a map the node stores data that older versions would misread. The mark has older
 * versions refuse the data directory, so it must be durable first. A crash between the two leaves a
 * mark that is too high: it keeps older versions away, and does no other harm.
 */
#include <stdio.h>

#include "lib/base/version.h"
#include "shard/node/core/core.h"

void node_level_init(struct node_core *node)
{
    node->level.stored = node->config.level < TORC_LEVEL_MIN ? TORC_LEVEL_MIN : node->config.level;
    node->level.wanted = node->level.asked = node->level.stored;
    cluster_map_init(&node->level.held, node->allocator);
}

void node_level_free(struct node_core *node)
{
    cluster_map_fini(&node->level.held);
}

bool node_level_raise(struct node_core *node, uint32_t level)
{
    if (level > node->level.wanted)
        node->level.wanted = level;
    return level <= node->level.stored;
}

uint32_t node_level_ask(struct node_core *node)
{
    if (node->level.asked == node->level.wanted)
        return 0;
    node->level.asked = node->level.wanted;
    return node->level.wanted;
}

bool node_level_is_known(struct node_core *node, uint32_t level)
{
    if (level <= TORC_LEVEL_MAX)
        return true;
    snprintf(node->level.text, sizeof(node->level.text),
             "the cluster has feature level %u, and this torc-shard (version %s) runs levels %d to "
             "%d: start a newer torc-shard; the data here is good",
             level, TORC_VERSION, TORC_LEVEL_MIN, TORC_LEVEL_MAX);
    node->fatal = node->level.text;
    return false;
}

bool node_level_admits(struct node_core *node, const struct cluster_map *map)
{
    if (!node_level_is_known(node, map->feature_level))
        return false;
    if (node_level_raise(node, map->feature_level))
        return true;
    if (map->version > node->level.held.version)
        cluster_map_copy(&node->level.held, map);
    return false;
}

bool node_level_answer(struct node_core *node, uint64_t route, const Torc__Wire__Place *place)
{
    const Torc__Wire__RaiseLevel *raise = place->raise_level;
    if (raise->level > TORC_LEVEL_MAX) {
        node_send_result(node, route, place->id, TORC_UNSUPPORTED,
                         "this node's torc-shard does not know that feature level", 0);
        return true;
    }
    bool stored = node_level_raise(node, raise->level);
    if (!raise->stored_data && stored)
        return false;
    node_send_result(node, route, place->id, stored ? TORC_OK : TORC_BUSY,
                     stored ? "" : "this node marks its stored data first; ask again", 0);
    return true;
}
