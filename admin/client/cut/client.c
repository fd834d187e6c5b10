#include "admin/client/cut/client.h"

#include "lib/wire/superseded.h"

enum { KEEP_INTERVAL_US = 4000000 }; /* Nodes wait at least five times as long. */

bool cut_send(const struct cut_client *client, uint32_t node, struct admin_message message)
{
    const struct cluster_map_node *to = cluster_map_find_node(client->map, node);
    return to != NULL && cluster_node_has_address(to) && client->send(client->context, to, message);
}

/* Sends a step whose answer does not matter. */
static void tell(struct cut_client *client, uint32_t node, Torc__Wire__Backup *step)
{
    step->id = ++client->question;
    (void)cut_send(client, node, ADMIN_BARE(WIRE_TYPE_BACKUP, *step));
}

void cut_tell_report(struct cut_client *client, const struct admin_tool_report *report)
{
    for (uint32_t i = 0; i < client->map->node_count; i++) {
        const struct cluster_map_node *node = &client->map->nodes[i];
        client->question++;
        if (cluster_node_has_address(node))
            (void)admin_request_report(client->send, client->context, node, client->question,
                                       report);
    }
}

void cut_tell_trim(struct cut_client *client, uint32_t node, struct base_bytes arguments)
{
    Torc__Wire__Backup step = TORC__WIRE__BACKUP__INIT;
    step.step = TORC__WIRE__BACKUP__STEP__TRIM;
    step.arguments = (ProtobufCBinaryData){arguments.size, (uint8_t *)arguments.data};
    tell(client, node, &step);
}

void cut_ask_users(const struct cut_client *client, uint32_t node, uint64_t known_version)
{
    Torc__Wire__AccessRequest request = TORC__WIRE__ACCESS_REQUEST__INIT;
    request.known_version = known_version;
    (void)cut_send(client, node, ADMIN_BARE(WIRE_TYPE_ACCESS_REQUEST, request));
}

static uint64_t place_send(struct cut_client *client, Torc__Wire__Place *place)
{
    const struct cluster_map_group *placement = &client->map->groups[0];
    place->id = ++client->question;
    for (uint32_t r = 0; r < placement->replica_count; r++)
        (void)cut_send(client, placement->replicas[r].node, ADMIN_BARE(WIRE_TYPE_PLACE, *place));
    return place->id;
}

void cut_place_history(struct cut_client *client, uint64_t history, uint64_t journal_size_max,
                       const char *archive)
{
    Torc__Wire__SetHistory change = TORC__WIRE__SET_HISTORY__INIT;
    Torc__Wire__Place place = TORC__WIRE__PLACE__INIT;
    change.id = history;
    change.journal_size_max = journal_size_max;
    change.archive = (char *)archive;
    change.settings_version = client->map->settings.version;
    place.change_case = TORC__WIRE__PLACE__CHANGE_SET_HISTORY;
    place.set_history = &change;
    (void)place_send(client, &place);
}

uint64_t cut_place_superseded(struct cut_client *client)
{
    Torc__Wire__SetLoading change = TORC__WIRE__SET_LOADING__INIT;
    Torc__Wire__Place place = TORC__WIRE__PLACE__INIT;
    change.source = (char *)WIRE_SUPERSEDED_SOURCE;
    change.begins = true;
    change.mark = WIRE_MARK_STANDBY;
    change.settings_version = client->map->settings.version;
    place.change_case = TORC__WIRE__PLACE__CHANGE_SET_LOADING;
    place.set_loading = &change;
    return place_send(client, &place);
}

static void views_tell(struct cut_client *client, const struct cut_views *views,
                       Torc__Wire__Backup__Step what)
{
    Torc__Wire__Backup step = TORC__WIRE__BACKUP__INIT;
    step.cut = views->cut;
    step.step = what;
    for (size_t i = 0; i < views->count; i++)
        tell(client, views->nodes[i], &step);
}

void cut_views_keep(struct cut_client *client, struct cut_views *views)
{
    if (views->count == 0)
        return;
    if (client->now_us - views->kept_us >= KEEP_INTERVAL_US) {
        views->kept_us = client->now_us;
        views_tell(client, views, TORC__WIRE__BACKUP__STEP__KEEP);
    }
    cut_wake_at(client, views->kept_us + KEEP_INTERVAL_US);
}

void cut_views_end(struct cut_client *client, struct cut_views *views)
{
    views_tell(client, views, TORC__WIRE__BACKUP__STEP__END);
    views->count = 0;
}
