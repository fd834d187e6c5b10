#include "router/command/local/time.h"

#include "router/command/local/local.h"

enum {
    KEYS_TRIED_MAX = 64,
    PAUSE_US =
        100 *
        1000, /* After a read, the commands that have waited for it run, whatever it has brought. */
};

bool router_time_is_known(const struct router *router, uint64_t since_us)
{
    uint64_t asked_us = router->command_state->time.asked_us;
    return router_courier_has_time(router->courier, since_us > asked_us ? since_us : asked_us);
}

uint64_t router_time_us(const struct router *router)
{
    return router_courier_has_time(router->courier, 0 /* ever */)
               ? router_courier_time_us(router->courier)
               : router->unix_us;
}

/* ---- Asking ---- */

struct base_bytes router_time_key(struct router *router, char text[BASE_NUMBER_SIZE_MAX])
{
    const struct router_courier *courier = router->courier;
    for (int64_t i = 0;; i++) {
        struct base_bytes name = base_bytes_of(text, base_number_write(i, text));
        if (i == KEYS_TRIED_MAX || router_courier_map(courier) == NULL ||
            !router_courier_misses_leader(
                courier, router_courier_key_group(courier, router_key_in(router, 0, name))))
            return name;
    }
}

static void read_done(struct router *router, struct router_call *call, uint32_t part,
                      const struct router_outcome *outcome)
{
    (void)part;
    (void)outcome;
    router->command_state->time.asked_us = call->started_us;
    router->command_state->time.ask_at_us = router->now_us + PAUSE_US;
    router_connections_resume(router, ROUTER_WAIT_TIME);
}

bool router_time_asks(struct router *router)
{
    static const struct router_call_type type = {.done = read_done};
    struct router_call *read = &router->command_state->time.read;
    char text[BASE_NUMBER_SIZE_MAX];
    if (router_time_is_known(router, router->now_us) ||
        router->now_us < router->command_state->time.ask_at_us)
        return false;
    if (read->pending > 0)
        return true;
    struct base_builder ops = base_builder_empty(router->allocator);
    struct base_bytes key = router_key_in(router, 0, router_time_key(router, text));
    router_ops_append(&ops, &(struct wire_op){.type = WIRE_OP_STAT, .key = key});
    *read = (struct router_call){.type = &type, .pending = 1, .started_us = router->now_us};
    router_courier_add_request(
        router->courier, &(struct router_courier_request){.ops = base_builder_bytes(&ops),
                                                          .op_count = 1,
                                                          .deadline_us = router_deadline_us(router),
                                                          .call = read});
    base_builder_fini(&ops);
    return read->pending > 0; /* The outcome may have come at once. */
}

/* ---- The commands ---- */

/* False: the error was replied. */
static bool time_get(struct router_local *local, uint64_t *ret_us)
{
    if (!router_time_is_known(local->router, 0 /* router_time_asks has come first */)) {
        router_local_fail(local, "ERR " ROUTER_TIME_UNKNOWN);
        return false;
    }
    *ret_us = router_time_us(local->router);
    return true;
}

void router_local_time(struct router_local *local)
{
    char text[BASE_NUMBER_SIZE_MAX];
    uint64_t unix_us;
    if (!time_get(local, &unix_us))
        return;
    router_reply_array(local->out, 2);
    size_t size = base_number_write((int64_t)(unix_us / 1000000), text);
    router_reply_bulk(local->out, base_bytes_of(text, size));
    size = base_number_write((int64_t)(unix_us % 1000000), text);
    router_reply_bulk(local->out, base_bytes_of(text, size));
}

/* Every acknowledged write is on disk, so the last save is now. */
void router_local_lastsave(struct router_local *local)
{
    uint64_t unix_us;
    if (time_get(local, &unix_us))
        router_reply_integer(local->out, (int64_t)(unix_us / 1000000));
}
