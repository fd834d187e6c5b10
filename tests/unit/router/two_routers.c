#include "tests/unit/router/two_routers.h"

#include <criterion/criterion.h>
#include <string.h>

#include "tests/lib/trio_map.h"
#include "tests/unit/router/small_router.h"

#define ADDRESS_PREFIX "tcp://127.0.0.1:700" /* The node's id follows. */

struct trio *two_trio;
struct two_router two_routers[2];
struct two_router *two_home, *two_origin;

/* ---- The network ---- */

static void queue_add(struct base_builder *queue, const struct wire_envelope *envelope)
{
    size_t size = wire_envelope_size(envelope);
    base_put_le32(base_builder_grow(queue, 4), (uint32_t)size);
    wire_envelope_write(envelope, base_builder_grow(queue, size));
}

static bool queue_next(const struct base_builder *queue, size_t *at, struct wire_envelope *ret)
{
    if (*at == queue->size)
        return false;
    struct base_bytes message =
        base_bytes_of(queue->data + *at + 4, base_get_le32(queue->data + *at));
    *at += 4 + message.size;
    cr_assert_eq(wire_envelope_read(message, ret), TORC_OK);
    return true;
}

static void take(uint32_t index, const struct wire_envelope *envelope)
{
    struct two_router *at = &two_routers[index];
    if (!(envelope->type == WIRE_TYPE_RELAY ? at->loses_relayed : at->loses_answers))
        queue_add(&at->received, envelope);
}

static void deliver(struct two_router *at)
{
    struct base_builder held = base_builder_empty(base_allocator_system());
    struct wire_envelope envelope;
    for (size_t cursor = 0; queue_next(&at->sent, &cursor, &envelope);) {
        bool is_request = envelope.type != WIRE_TYPE_RELAY;
        envelope.number = ++at->number;
        bool is_early = at->request_period_ms != 0 && envelope.type != WIRE_TYPE_HELLO &&
                        trio_now_ms(two_trio) % at->request_period_ms != 0;
        if (is_request && at->unreachable_node != 0 && envelope.to_node == at->unreachable_node)
            continue;
        if (is_request && (at->holds_requests || is_early))
            queue_add(&held, &envelope);
        else if (!is_request || !at->loses_requests ||
                 (at->spares_hellos && envelope.type == WIRE_TYPE_HELLO))
            trio_receive_from_router(two_trio, (uint32_t)(at - two_routers), &envelope);
    }
    base_builder_fini(&at->sent);
    at->sent = held;
}

/* ---- Turns ---- */

static void begin_turn(struct two_router *at)
{
    router_turn(at->router, trio_now_ms(two_trio) * 1000, trio_wall_ms(two_trio) * 1000);
}

/* Returns true if the router has more to do. */
static bool end_turn(struct two_router *at)
{
    struct router_ready ready;
    bool again = false;
    router_ready(at->router, &ready);
    for (size_t i = 0; i < ready.message_count; i++) {
        const struct router_message *message = &ready.messages[i];
        const char *address = router_courier_peer_address(at->router->courier, message->peer);
        queue_add(&at->sent, &(struct wire_envelope){
                                 .type = message->type,
                                 .cluster = at->router->config.courier.cluster,
                                 .incarnation = 1,
                                 .number = 1,
                                 .to_node = (uint32_t)(address[strlen(ADDRESS_PREFIX)] - '0'),
                                 .to_incarnation = message->incarnation,
                                 .body = message->body,
                                 .payload = message->payload});
    }
    for (size_t i = 0; i < ready.action_count; i++) {
        const struct router_action *action = &ready.actions[i];
        at->is_closed[action->connection] |= action->type == ROUTER_CLOSE;
        if (action->type != ROUTER_WRITE)
            continue;
        char *output = at->outputs[action->connection];
        size_t size = strlen(output);
        cr_assert_lt(size + action->bytes.size, TWO_OUTPUT_SIZE);
        memcpy(output + size, action->bytes.data, action->bytes.size);
        output[size + action->bytes.size] = 0;
        again |= router_connection_written(at->router, action->connection);
    }
    router_check(at->router);
    return again;
}

static void step(void)
{
    struct wire_envelope envelope;
    for (struct two_router *at = two_routers; at < two_routers + 2; at++) {
        while (!at->is_stopped && end_turn(at))
            begin_turn(at);
        deliver(at);
    }
    trio_run(two_trio, 1);
    for (struct two_router *at = two_routers; at < two_routers + 2; at++) {
        if (at->is_stopped)
            continue;
        begin_turn(at);
        for (size_t cursor = 0; queue_next(&at->received, &cursor, &envelope);)
            router_receive(at->router, &envelope);
        at->received.size = 0;
    }
}

void two_run(uint64_t ms)
{
    for (uint64_t i = 0; i < ms; i++)
        step();
}

void two_slow_down(struct two_router *at, uint32_t request_period_ms)
{
    struct router_config config = *router_config_of(at->router);
    config.courier.request_timeout_ms = 5 * TWO_TIMEOUT_MS;
    router_reconfigure(at->router, &config);
    at->request_period_ms = request_period_ms;
}

/* ---- Clients ---- */

void two_send(struct two_router *at, uint32_t client, const char *line)
{
    small_send(at->router, client, line);
    small_send(at->router, client, "\r\n");
}

const char *two_await(struct two_router *at, uint32_t client)
{
    static char taken[TWO_OUTPUT_SIZE];
    for (int i = 0; i < 5 * TWO_TIMEOUT_MS && at->outputs[client][0] == '\0'; i++)
        step();
    memcpy(taken, at->outputs[client], TWO_OUTPUT_SIZE);
    at->outputs[client][0] = '\0';
    return taken;
}

const char *two_ask(struct two_router *at, uint32_t client, const char *line)
{
    two_send(at, client, line);
    return two_await(at, client);
}

uint64_t two_load(uint32_t client_count, const char *line, uint64_t ms)
{
    uint64_t count = 0;
    for (uint64_t now = 0; now < ms; now++, step()) {
        for (uint32_t i = 0; i < 2 * client_count; i++) {
            char *output = two_routers[i % 2].outputs[i / 2];
            cr_assert_neq(output[0], '-', "%s", output);
            if (now > 0 && output[0] == '\0')
                continue;
            output[0] = '\0';
            two_send(&two_routers[i % 2], i / 2, line);
            count++;
        }
    }
    for (uint32_t i = 0; i < 2 * client_count; i++)
        cr_assert_neq(two_await(&two_routers[i % 2], i / 2)[0], '-');
    return count;
}

void two_make_hot(void)
{
    const uint64_t before = two_routers[0].router->stats.handed_over;
    (void)two_load(2 /* clients */, TWO_INCR, 200 /* ms */);
    two_origin = &two_routers[two_routers[0].router->stats.handed_over > before ? 0 : 1];
    two_home = &two_routers[two_origin == two_routers ? 1 : 0];
    cr_assert_gt(two_origin->router->stats.handed_over, 0);
    cr_assert_str_eq(two_ask(two_home, 0, "SET hot 0"), "+OK\r\n");
    two_origin->router->stats.handed_over = two_home->router->stats.guests = 0;
}

/* ---- Life ---- */

void two_begin(void)
{
    static const char *const seeds[] = {ADDRESS_PREFIX "1"};
    two_trio = trio_txn_new(CLUSTER_COMMIT_TWO_PHASE, TRIO_TXN_REPLICATED);
    trio_check_rarely(two_trio);
    trio_settle(two_trio);
    trio_pass_to_routers(two_trio, take);
    for (uint32_t i = 0; i < 2; i++) {
        struct two_router *at = &two_routers[i];
        struct router_config config = small_config();
        config.courier.cluster = trio_map(two_trio)->cluster;
        config.courier.client.high = 10 + i;
        config.courier.seeds = seeds;
        config.courier.request_timeout_ms = TWO_TIMEOUT_MS;
        config.courier.inflight_max = 256;
        config.courier.fetches_users = true;
        config.client_id_before = (i + 1) * UINT64_C(10000000000000);
        config.clients_max = TWO_CLIENTS;
        config.client_inflight_max = 16;
        config.client_output_pause = config.client_output_max = TWO_OUTPUT_SIZE;
        at->sent = at->received = base_builder_empty(base_allocator_system());
        at->router =
            router_new(counting_init(&at->counting), &config, trio_now_ms(two_trio) * 1000);
        for (uint32_t k = 0; k < TWO_CLIENTS; k++)
            cr_assert_eq(small_open(at->router), k);
    }
    two_run(2000); /* The routers then know of each other. */
}

void two_end(void)
{
    for (struct two_router *at = two_routers; at < two_routers + 2; at++) {
        router_free(at->router);
        counting_fini(&at->counting);
        base_builder_fini(&at->sent);
        base_builder_fini(&at->received);
    }
    trio_free(two_trio);
}
