#include "admin/services/console/slow.h"

#include "admin/cli/json.h"
#include "lib/wire/waits.h"

static void command_add(json_t *list, const struct admin_router *router,
                        const struct admin_slow_command *slow, uint64_t at_ms)
{
    size_t place = 0;
    for (size_t i = 0; i < json_array_size(list); i++)
        place +=
            (uint64_t)admin_json_get_number(json_array_get(list, i), "took_us") >= slow->took_us;
    json_array_insert_new(
        list, place,
        ADMIN_JSON("at_ms", at_ms - slow->age_ms, "took_us", slow->took_us, "command",
                   admin_json_escaped(slow->name), "argument", admin_json_escaped(slow->argument),
                   "words", slow->word_count, "address", admin_json_escaped(slow->address), "name",
                   admin_json_escaped(slow->client_name), "instance",
                   admin_router_instance(router).text, "cause",
                   slow->cause < WIRE_CAUSE_COUNT ? wire_cause_name((enum wire_cause)slow->cause)
                                                  : "unknown",
                   "shard", admin_json_number(slow->group != 0, slow->group)));
}

json_t *admin_slow_commands(const struct admin_routers *routers, uint64_t at_ms)
{
    json_t *list = json_array();
    for (const struct admin_router *at = routers->list; at < routers->list + routers->count; at++) {
        /* The ages in a dead router's last report no longer grow. */
        for (size_t i = 0; at->state == WIRE_ROUTER_SERVING && i < at->report->slow_command_count;
             i++)
            command_add(list, at, &at->report->slow_commands[i], at_ms);
    }
    return list;
}
