#include "admin/services/console/slow.h"

#include <inttypes.h>
#include <string.h>

#include "admin/cli/json.h"
#include "lib/wire/waits.h"

enum { SHOWN_MAX = 20 };

static void command_add(json_t *list, const struct admin_router *router,
                        const struct admin_slow_command *slow, uint64_t at_ms)
{
    const struct admin_text id =
        admin_text("%s %" PRIu64, admin_router_instance(router).text, slow->id);
    size_t place = 0;
    for (size_t i = 0; i < json_array_size(list); i++) {
        const json_t *known = json_array_get(list, i);
        if (strcmp(admin_json_get_text(known, "id"), id.text) == 0)
            return;
        place += (uint64_t)admin_json_get_number(known, "took_us") >= slow->took_us;
    }
    json_array_insert_new(
        list, place,
        ADMIN_JSON("id", id.text, "at_ms", at_ms - slow->age_ms, "took_us", slow->took_us,
                   "command", admin_json_escaped(slow->name), "argument",
                   admin_json_escaped(slow->argument), "words", slow->word_count, "address",
                   admin_json_escaped(slow->address), "name", admin_json_escaped(slow->client_name),
                   "instance", admin_router_instance(router).text, "cause",
                   slow->cause < WIRE_CAUSE_COUNT ? wire_cause_name((enum wire_cause)slow->cause)
                                                  : "unknown",
                   "shard", admin_json_number(slow->group != 0, slow->group)));
    json_array_remove(list, SHOWN_MAX);
}

void admin_slow_commands_add(json_t *list, const struct admin_routers *routers, uint64_t at_ms)
{
    for (const struct admin_router *at = routers->list; at < routers->list + routers->count; at++) {
        /* The ages in a dead router's last report no longer grow. */
        for (size_t i = 0; at->state == WIRE_ROUTER_SERVING && i < at->report->slow_command_count;
             i++)
            command_add(list, at, &at->report->slow_commands[i], at_ms);
    }
    for (size_t i = json_array_size(list); i-- > 0;) {
        if ((uint64_t)admin_json_get_number(json_array_get(list, i), "at_ms") +
                WIRE_SLOW_COMMAND_KEPT_MS <
            at_ms)
            json_array_remove(list, i);
    }
}
