#include "admin/install/init/compare.h"

#include <stdio.h>
#include <string.h>

#include "admin/cli/protocols.h"
#include "admin/cli/text.h"
#include "admin/client/map.h"
#include "lib/net/address.h"

struct comparison {
    char *text;
    size_t text_size;
};

static void add(const struct comparison *comparison, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
static void add(const struct comparison *comparison, const char *format, ...)
{
    size_t used = strlen(comparison->text);
    int size = snprintf(comparison->text + used, comparison->text_size - used, "%s",
                        used == 0 ? "" : "; ");
    used += (size_t)size < comparison->text_size - used ? (size_t)size : 0;
    ADMIN_FORMAT_SIZED(comparison->text + used, comparison->text_size - used, format);
}

static void compare_numbers(const struct comparison *comparison, const char *what, size_t existing,
                            size_t given)
{
    if (existing != given)
        add(comparison, "it has %zu %s, given were %zu", existing, what, given);
}

static void compare_nodes(const struct comparison *comparison, const struct cluster_map *existing,
                          const struct cluster_map *given)
{
    for (size_t i = 0; i < given->node_count; i++) {
        const struct cluster_map_node *node = &given->nodes[i],
                                      *found = admin_map_node(existing, node->id);
        if (found == NULL)
            add(comparison, "node %u is not in it", node->id);
        else if (strcmp(found->address, node->address) != 0 &&
                 !net_address_equal(found->address, node->address))
            add(comparison, "in it node %u has the address %s", node->id, found->address);
        else if (memcmp(&found->storage, &node->storage, WIRE_ID_SIZE) != 0)
            add(comparison, "in it node %u has another storage id", node->id);
    }
    for (size_t i = 0; i < existing->node_count; i++) {
        if (admin_map_node(given, existing->nodes[i].id) == NULL)
            add(comparison, "it has a node %u too", existing->nodes[i].id);
    }
}

void admin_map_compare(const struct cluster_map *existing, const struct cluster_map *given,
                       char *text, size_t text_size)
{
    const struct comparison comparison = {text, text_size};
    text[0] = '\0';
    compare_numbers(&comparison, "shards", existing->group_count - 1, given->group_count - 1);
    compare_numbers(&comparison, "replicas of each", existing->groups[0].replica_count,
                    given->groups[0].replica_count);
    compare_numbers(&comparison, "vnodes", admin_map_vnode_count(existing),
                    admin_map_vnode_count(given));
    const struct wire_limits *limits = cluster_map_first_limits(existing);
    compare_numbers(&comparison, "as key_size_max", limits->key_size_max,
                    given->limits.key_size_max);
    compare_numbers(&comparison, "as value_size_max", limits->value_size_max,
                    given->limits.value_size_max);
    compare_numbers(&comparison, "as request_size_max", limits->request_size_max,
                    given->limits.request_size_max);
    if (existing->lease_ms != given->lease_ms)
        add(&comparison, "its lease is %u ms, given was %u ms", existing->lease_ms,
            given->lease_ms);
    if (existing->groups[0].consensus != given->groups[0].consensus)
        add(&comparison, "its consensus is %s, given was %s",
            admin_consensus_name(existing->groups[0].consensus),
            admin_consensus_name(given->groups[0].consensus));
    if (existing->commit != given->commit)
        add(&comparison, "its commit protocol is %s, given was %s",
            admin_commit_name(existing->commit), admin_commit_name(given->commit));
    compare_nodes(&comparison, existing, given);
}
