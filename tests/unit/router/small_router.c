#include "tests/unit/router/small_router.h"

#include <criterion/criterion.h>

static const char *const seeds[] = {"tcp://127.0.0.1:1"};

struct router_config small_config(void)
{
    return (struct router_config){
        .courier = {.cluster = {{7}},
                    .client = {1, 2},
                    .seeds = seeds,
                    .seed_count = 1,
                    .request_timeout_ms = 1000,
                    .silence_ms = 150,
                    .probe_ms = 50,
                    .probe_max_ms = 400,
                    .resend_ms = 200,
                    .inflight_max = 8,
                    .inflight_size_max = 1 << 20,
                    .message_size_max = 1 << 16},
        .clients_max = 4,
        .client_inflight_max = 4,
        .client_output_pause = 1024,
        .client_output_max = 4096,
        .clients_size_max = 1 << 20,
        .transaction_size_max = 256 << 20,
        .script_memory_max = 256 << 20,
        .databases = 16,
        .script_time_max_ms = 5000,
        .version = "1",
        .run_id = "0",
        .resp_address = "",
    };
}

uint32_t small_open(struct router *router)
{
    static const struct router_peer peer = {"127.0.0.1:1024", "127.0.0.1:7379"};
    uint32_t client;
    cr_assert_eq(router_connection_opened(router, &peer, &client), TORC_OK);
    return client;
}

void small_send(struct router *router, uint32_t client, const char *text)
{
    router_connection_bytes(router, client, base_bytes_text(text));
}

size_t small_end_turn(struct router *router, bool *closed)
{
    struct router_ready ready;
    size_t size = 0;
    router_ready(router, &ready);
    router_check(router);
    for (size_t i = 0; i < ready.action_count; i++) {
        struct router_action action = ready.actions[i];
        if (action.type == ROUTER_CLOSE)
            *closed = true;
        if (action.type != ROUTER_WRITE)
            continue;
        size += action.bytes.size;
        (void)router_connection_written(router, action.connection);
    }
    return size;
}
