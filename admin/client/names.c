#include "admin/client/names.h"

#include <stdlib.h>
#include <string.h>

#include "admin/cli/report.h"
#include "admin/client/map.h"
#include "lib/net/address.h"

enum kind { NODE, HOST, ZONE, KIND_COUNT };
static const char *const prefixes[KIND_COUNT] = {"node:", "host:", "zone:"};
enum { PREFIX_SIZE = 5 };

struct name {
    const char *text; /* It does not end with a NUL. */
    int size;
};

static struct name name_of(const char *text)
{
    return (struct name){text, (int)strlen(text)};
}

static bool is_equal(struct name a, struct name b)
{
    return a.size > 0 && a.size == b.size && memcmp(a.text, b.text, (size_t)a.size) == 0;
}

static const char *without_scheme(const char *address)
{
    const char *scheme_end = strstr(address, "://");
    return scheme_end != NULL ? scheme_end + strlen("://") : address;
}

/* Whether the name is the node's address (NODE), or the host in that address (HOST). */
static bool is_in_address(const char *address, enum kind kind, struct name name)
{
    char text[NET_ADDRESS_TEXT_SIZE];
    if (snprintf(text, sizeof(text), "%.*s", name.size, name.text) >= (int)sizeof(text))
        return false;
    /* The placeholder of a node without an address looks like a host and a port, but has no host. */
    return kind == NODE ? net_address_equal(address, text)
                        : net_address_is_peer(address) && net_address_has_host(address, text);
}

/* A label has no colon, so torc-setup labels the machine fd00::1 as fd00__1. Both spellings name that machine. */
static bool is_label(const char *label, struct name name)
{
    struct net_address address;
    if (!net_address_read_part(name.text, (size_t)name.size, &address) ||
        address.kind != NET_HOST_IPV6 || address.has_port)
        return is_equal(name_of(label), name);
    for (char *colon = address.host; (colon = strchr(colon, ':')) != NULL;)
        *colon = '_';
    return strcmp(label, address.host) == 0;
}

static bool has_name(const struct cluster_map_node *node, enum kind kind, struct name name)
{
    if (kind == ZONE)
        return is_equal(name_of(node->zone), name);
    if (kind == HOST)
        return is_label(node->host, name) || is_in_address(node->address, HOST, name);
    if (is_in_address(node->address, NODE, name))
        return true;
    while (name.size > 1 && name.text[0] == '0')
        name = (struct name){name.text + 1, name.size - 1};
    return is_equal(name_of(admin_text("%u", node->id).text), name);
}

/* No label has a colon, so a name with the prefix of another kind finds nothing. */
static struct name without_prefix(struct name typed, enum kind kind)
{
    int skipped = strncmp(typed.text, prefixes[kind], PREFIX_SIZE) == 0 ? PREFIX_SIZE : 0;
    return (struct name){typed.text + skipped, typed.size - skipped};
}

bool admin_names_match(const struct cluster_map_node *node, const char *name)
{
    return has_name(node, NODE, without_prefix(name_of(name), NODE)) ||
           has_name(node, HOST, without_prefix(name_of(name), HOST));
}

bool admin_names_has(const struct cluster_map *map, const char *name)
{
    for (uint32_t at = 0; at < map->node_count; at++) {
        if (admin_names_match(&map->nodes[at], name))
            return true;
    }
    return false;
}

/* Returns whether any node has the name. */
static bool find_nodes(const struct cluster_map *map, enum kind kind, struct name name,
                       bool ret_named[CLUSTER_MAP_NODES_MAX])
{
    bool any = false;
    for (uint32_t at = 0; at < map->node_count; at++) {
        ret_named[at] = has_name(&map->nodes[at], kind, name);
        any |= ret_named[at];
    }
    return any;
}

static int mark(const struct cluster_map *map, struct name typed, enum kind last,
                bool marks[CLUSTER_MAP_NODES_MAX])
{
    bool named[KIND_COUNT][CLUSTER_MAP_NODES_MAX] = {{false}};
    enum kind found = KIND_COUNT;
    for (enum kind kind = NODE; kind <= last; kind++) {
        struct name name = without_prefix(typed, kind);
        if (!find_nodes(map, kind, name, named[kind]))
            continue;
        if (found != KIND_COUNT && memcmp(named[found], named[kind], sizeof(named[kind])) != 0)
            return admin_refuse("'%.*s' has two meanings; write %s%.*s or %s%.*s", name.size,
                                name.text, prefixes[found], name.size, name.text, prefixes[kind],
                                name.size, name.text);
        found = kind;
    }
    if (found == KIND_COUNT && last == ZONE)
        return admin_refuse("the cluster has no node, host or zone '%.*s'; %s shows them",
                            typed.size, typed.text, ADMIN_COMMAND("node list"));
    if (found == KIND_COUNT)
        return admin_refuse(
            "the cluster has no node '%.*s'; %s shows their numbers, addresses and hosts",
            typed.size, typed.text, ADMIN_COMMAND("node list"));
    for (uint32_t at = 0; at < map->node_count; at++)
        marks[at] |= named[found][at];
    return 0;
}

static int mark_each(const struct cluster_map *map, const char *names, enum kind last,
                     bool marks[CLUSTER_MAP_NODES_MAX])
{
    for (;;) {
        struct name name = {names, (int)strcspn(names, ",")};
        int code = mark(map, name, last, marks);
        if (code != 0 || names[name.size] == '\0')
            return code;
        names += name.size + 1;
    }
}

int admin_names_mark(const struct cluster_map *map, const char *names,
                     bool named[CLUSTER_MAP_NODES_MAX])
{
    return mark_each(map, names, HOST, named);
}

int admin_names_mark_with_zones(const struct cluster_map *map, const char *names,
                                bool named[CLUSTER_MAP_NODES_MAX])
{
    return mark_each(map, names, ZONE, named);
}

static bool is_number(const char *name)
{
    return name[0] != '\0' && name[strspn(name, "0123456789")] == '\0';
}

bool admin_names_may_be_address(const char *name)
{
    return !is_number(name) && strncmp(name, prefixes[NODE], PREFIX_SIZE) != 0 &&
           strncmp(name, prefixes[HOST], PREFIX_SIZE) != 0;
}

bool admin_names_is_plain(const char *name)
{
    static const char plain[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._:-";
    return name[0] != '\0' && name[0] != '-' && name[strspn(name, plain)] == '\0';
}

bool admin_names_pod(const char *address, struct admin_pod *ret_pod)
{
    int end = 0;
    static_assert(sizeof(ret_pod->name) == 64 && sizeof(ret_pod->namespace) == 64,
                  "the format has the sizes");
    return sscanf(address, "tcp://%63[^.].%*[^.].%63[^.].svc%n", ret_pod->name, ret_pod->namespace,
                  &end) == 2 &&
           end > 0 && (address[end] == ':' || address[end] == '.') &&
           admin_names_is_plain(ret_pod->name) && admin_names_is_plain(ret_pod->namespace);
}

struct admin_dead_name admin_names_dead(const struct admin_status *status, uint32_t node)
{
    const struct cluster_map_node *dead = admin_map_node(status->map, node);
    struct admin_dead_name name = {
        dead != NULL && admin_names_is_plain(dead->host) && !is_number(dead->host), ""};
    for (size_t i = 0; name.is_machine && i < status->map->node_count; i++) {
        const struct name host = name_of(dead->host);
        const struct cluster_map_node *other = &status->map->nodes[i];
        const struct admin_node_report *report = admin_status_report(status, other->id);
        name.is_machine = is_equal(name_of(other->host), host)
                              ? report == NULL || !report->initialised
                              : !is_in_address(other->address, HOST, host);
    }
    ADMIN_STORE(name.text, "%s", name.is_machine ? dead->host : admin_text("%u", node).text);
    return name;
}

bool admin_names_former_node(const struct cluster_map *map, const char *name)
{
    unsigned long long id = strtoull(name, NULL, 10);
    return is_number(name) && id <= UINT32_MAX && cluster_map_had_node(map, (uint32_t)id) &&
           cluster_map_find_node(map, (uint32_t)id) == NULL;
}

const struct cluster_map_node *admin_names_one(const struct cluster_map *map, const char *name)
{
    bool named[CLUSTER_MAP_NODES_MAX] = {false};
    struct admin_text list = {""};
    const struct cluster_map_node *node = NULL;
    uint32_t count = 0;
    /* A number is a node, even if a host has that name too. */
    if (mark(map, name_of(name), is_number(name) ? NODE : HOST, named) != 0)
        return NULL;
    for (uint32_t at = 0; at < map->node_count; at++) {
        if (!named[at])
            continue;
        node = &map->nodes[at];
        admin_text_add(&list, "%s%u (%s)", count++ == 0 ? "" : ", ", node->id,
                       cluster_node_has_address(node) ? without_scheme(node->address) : "leaving");
    }
    if (count == 1)
        return node;
    admin_refuse("the host %s has %u nodes, and this command takes one; give the number or the "
                 "address of one of these: %s",
                 name, count, list.text);
    return NULL;
}
