#include "admin/client/cut/client.h"

#include <stdarg.h>
#include <stdio.h>

#include "admin/cli/text.h"

enum { KEEP_INTERVAL_US = 4000000 }; /* Nodes wait at least five times as long. */

enum admin_step cut_fail(struct cut_failure *failure, const char *format, ...)
{
    if (failure->text[0] == '\0')
        ADMIN_FORMAT(failure->text, format);
    return ADMIN_FAILED;
}

bool cut_send(const struct cut_client *client, uint32_t node, enum wire_type type,
              const ProtobufCMessage *body)
{
    const struct cluster_map_node *to = cluster_map_find_node(client->map, node);
    return to != NULL && cluster_node_has_address(to) &&
           client->send(client->context, to, type, body);
}

void cut_tell(struct cut_client *client, uint32_t node, Torc__Wire__Backup *step)
{
    step->id = ++client->question;
    (void)cut_send(client, node, WIRE_TYPE_BACKUP, &step->base);
}

static void views_tell(struct cut_client *client, const struct cut_views *views,
                       Torc__Wire__Backup__Step what)
{
    Torc__Wire__Backup step = TORC__WIRE__BACKUP__INIT;
    step.cut = views->cut;
    step.step = what;
    for (size_t i = 0; i < views->count; i++)
        cut_tell(client, views->nodes[i], &step);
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
