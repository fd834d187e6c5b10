#include "admin/inspect/status/places.h"

#include <string.h>

#include "admin/cli/json.h"
#include "admin/client/map.h"
#include "admin/inspect/status/problems.h"
#include "ring/cluster/spread.h"
#include "lib/net/address.h"

enum { NUMBERS_SHOWN_MAX = 8, PLACES_SHOWN_MAX = 3 };

struct kind {
    const char *name, *list; /* "host", "hosts" */
    bool is_zone;
};
static const struct kind host = {"host", "hosts", false}, zone = {"zone", "zones", true};

static const char *label_of(const struct cluster_map_node *node, const struct kind *kind)
{
    return kind->is_zone ? node->zone : node->host;
}

/* ---- Facts ---- */

/* Describes the host or zone of the node at `first`, and marks its nodes in `listed`. */
static json_t *place_json(const struct cluster_map *map, const struct kind *kind, uint32_t first,
                          bool *listed)
{
    const char *label = label_of(&map->nodes[first], kind);
    bool lost[CLUSTER_MAP_NODES_MAX] = {false};
    json_t *nodes = json_array(), *stops = json_array();
    for (uint32_t at = first; at < map->node_count; at++) {
        if (strcmp(label_of(&map->nodes[at], kind), label) != 0)
            continue;
        lost[at] = listed[at] = true;
        json_array_append_new(nodes, json_integer(map->nodes[at].id));
    }
    for (uint32_t g = 0; g < map->group_count; g++) {
        if (!cluster_spread_survives(map, &map->groups[g], lost))
            json_array_append_new(stops, json_integer(map->groups[g].id));
    }
    return ADMIN_JSON(kind->name, label, "nodes", nodes, "loss_stops", stops);
}

static json_t *places_json(const struct cluster_map *map, const struct kind *kind)
{
    bool listed[CLUSTER_MAP_NODES_MAX] = {false};
    json_t *list = json_array();
    for (uint32_t at = 0; at < map->node_count; at++) {
        if (!listed[at] && label_of(&map->nodes[at], kind)[0] != '\0')
            json_array_append_new(list, place_json(map, kind, at, listed));
    }
    return list;
}

static bool is_all_on_loopback(const struct cluster_map *map)
{
    for (uint32_t at = 0; at < map->node_count; at++) {
        const char *address = map->nodes[at].address;
        if (cluster_node_has_address(&map->nodes[at]) && !net_address_is_loopback(address) &&
            !net_address_has_host(address, "localhost"))
            return false;
    }
    return true;
}

/* ---- Warnings ---- */

/* Returns "shard 1" or "shards 1, 2 and 5 more". */
static struct admin_text numbers_text(const char *noun, const json_t *numbers, size_t max)
{
    size_t count = json_array_size(numbers);
    struct admin_text text = admin_text("%s%s", noun, count == 1 ? "" : "s");
    for (size_t i = 0; i < count && i < max; i++)
        admin_text_add(&text, "%s %lld", i == 0 ? "" : ",",
                       json_integer_value(json_array_get(numbers, i)));
    if (count > max)
        admin_text_add(&text, " and %zu more", count - max);
    return text;
}

static void warn_of_losses(const json_t *places, const struct kind *kind, json_t *warnings)
{
    struct admin_text text = {""};
    size_t i, count = 0;
    const json_t *place;
    json_array_foreach(json_object_get(places, kind->list), i, place)
    {
        const json_t *stops = json_object_get(place, "loss_stops");
        if (json_array_size(stops) == 0 || count++ >= PLACES_SHOWN_MAX)
            continue;
        admin_text_add(&text, "%s %s %s (%s would stop)", count == 1 ? "" : ", or of", kind->name,
                       admin_json_get_text(place, kind->name),
                       numbers_text("shard", stops, NUMBERS_SHOWN_MAX).text);
    }
    if (count > PLACES_SHOWN_MAX)
        admin_text_add(&text, ", or of any of %zu more", count - PLACES_SHOWN_MAX);
    if (count > 0)
        ADMIN_WARN(warnings, LOSS_STOPS, text.text);
}

/* Returns the groups that break the rule. */
static json_t *judge_crowds(const struct cluster_spread *spread, json_t *warnings)
{
    const struct cluster_map *map = spread->map;
    json_t *groups = json_array();
    for (uint32_t g = 0; g < map->group_count; g++) {
        const struct cluster_spread_set set = cluster_spread_set_of(map, &map->groups[g]);
        if (cluster_spread_is_violated(spread, &set))
            json_array_append_new(groups, json_integer(map->groups[g].id));
    }
    if (json_array_size(groups) == 0)
        return groups;
    ADMIN_WARN(warnings, SHARDS_CROWDED, numbers_text("shard", groups, NUMBERS_SHOWN_MAX).text,
               json_array_size(groups) == 1 ? "has" : "have");
    return groups;
}

static void warn_of_unused_zones(const struct cluster_spread *spread, json_t *warnings)
{
    const struct cluster_map *map = spread->map;
    if (spread->zone_spoiler == 0)
        return;
    struct admin_text text = {""};
    json_t *bare = json_array();
    for (uint32_t at = 0; at < map->node_count; at++) {
        if (map->nodes[at].state == CLUSTER_NODE_ACTIVE && map->nodes[at].zone[0] == '\0')
            json_array_append_new(bare, json_integer(map->nodes[at].id));
    }
    if (json_array_size(bare) > 0) {
        admin_text_add(&text, "%s %s no zone", numbers_text("node", bare, NUMBERS_SHOWN_MAX).text,
                       json_array_size(bare) == 1 ? "has" : "have");
    } else {
        admin_text_add(&text, "the nodes on host %s are in different zones",
                       cluster_map_find_node(map, spread->zone_spoiler)->host);
    }
    json_decref(bare);
    ADMIN_WARN(warnings, ZONES_UNUSED, text.text);
}

json_t *admin_places_judge(const struct cluster_map *map, json_t *warnings)
{
    struct cluster_spread spread;
    if (map == NULL || !admin_map_is_whole(map))
        return ADMIN_JSON(host.list, json_array(), zone.list, json_array(), "preferred_zone",
                          json_null(), "crowded_groups", json_array());
    json_t *places =
        ADMIN_JSON(host.list, places_json(map, &host), zone.list, places_json(map, &zone),
                   "preferred_zone", admin_json_label(map->preferred_zone));
    if (!is_all_on_loopback(map))
        warn_of_losses(places, &host, warnings);
    warn_of_losses(places, &zone, warnings);
    cluster_spread_init(&spread, map);
    ADMIN_JSON_SET(places, "crowded_groups", judge_crowds(&spread, warnings));
    warn_of_unused_zones(&spread, warnings);

    return places;
}

/* ---- Printing ---- */

static void print_kind(const json_t *places, const struct kind *kind, FILE *out)
{
    size_t i;
    const json_t *place;
    json_array_foreach(json_object_get(places, kind->list), i, place)
    {
        (void)fprintf(
            out, "%s %s: %s\n", kind->name, admin_json_get_text(place, kind->name),
            numbers_text("node", json_object_get(place, "nodes"), CLUSTER_MAP_NODES_MAX).text);
    }
}

void admin_places_print(const json_t *places, FILE *out)
{
    const char *preferred = admin_json_get_text(places, "preferred_zone");
    print_kind(places, &host, out);
    print_kind(places, &zone, out);
    if (preferred != NULL)
        (void)fprintf(out, "preferred zone for leaders: %s\n", preferred);
}
