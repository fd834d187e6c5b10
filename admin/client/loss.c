#include "admin/client/loss.h"

#include <string.h>

#include "admin/cli/report.h"

enum kind { NODE, HOST, ZONE, KIND_COUNT };
static const char *const prefixes[KIND_COUNT] = {"node:", "host:", "zone:"};
enum { PREFIX_SIZE = 5 };

struct name {
    const char *text; /* It does not end with a NUL. */
    int size;
};

static bool is_name(const char *own, struct name name)
{
    return name.size > 0 && strlen(own) == (size_t)name.size &&
           memcmp(own, name.text, (size_t)name.size) == 0;
}

static bool is_address(const char *own, struct name name)
{
    const char *scheme_end = strstr(own, "://");
    return is_name(own, name) || (scheme_end != NULL && is_name(scheme_end + strlen("://"), name));
}

/* Returns whether any node has the name. */
static bool find_nodes(const struct cluster_map *map, enum kind kind, struct name name,
                       bool ret_named[CLUSTER_MAP_NODES_MAX])
{
    bool any = false;
    for (uint32_t at = 0; at < map->node_count; at++) {
        char number[ADMIN_NUMBER_SIZE];
        const struct cluster_map_node *node = &map->nodes[at];
        (void)snprintf(number, sizeof(number), "%u", node->id);
        const char *own = kind == NODE ? number : kind == HOST ? node->host : node->zone;
        ret_named[at] = is_name(own, name) || (kind == NODE && is_address(node->address, name));
        any |= ret_named[at];
    }
    return any;
}

static int add_name(const struct cluster_map *map, struct name typed,
                    bool lost[CLUSTER_MAP_NODES_MAX])
{
    bool named[KIND_COUNT][CLUSTER_MAP_NODES_MAX] = {{false}};
    enum kind found = KIND_COUNT;
    for (enum kind kind = NODE; kind < KIND_COUNT; kind++) {
        /* No label has a colon, so a name with the prefix of another kind finds nothing. */
        int skipped = strncmp(typed.text, prefixes[kind], PREFIX_SIZE) == 0 ? PREFIX_SIZE : 0;
        struct name name = {typed.text + skipped, typed.size - skipped};
        if (!find_nodes(map, kind, name, named[kind]))
            continue;
        if (found != KIND_COUNT && memcmp(named[found], named[kind], sizeof(named[kind])) != 0)
            return admin_refuse("'%.*s' has two meanings; write %s%.*s or %s%.*s", name.size,
                                name.text, prefixes[found], name.size, name.text, prefixes[kind],
                                name.size, name.text);
        found = kind;
    }
    if (found == KIND_COUNT)
        return admin_refuse(
            "the cluster has no node, host or zone '%.*s'; `torc-admin node list` shows them",
            typed.size, typed.text);
    for (uint32_t at = 0; at < map->node_count; at++)
        lost[at] |= named[found][at];
    return 0;
}

int admin_loss_add(const struct cluster_map *map, const char *names,
                   bool lost[CLUSTER_MAP_NODES_MAX])
{
    for (;;) {
        struct name name = {names, (int)strcspn(names, ",")};
        int code = add_name(map, name, lost);
        if (code != 0 || names[name.size] == '\0')
            return code;
        names += name.size + 1;
    }
}
