#include "tests/unit/router/slow_shards.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

#include "lib/wire/bundle.h"
#include "lib/base/assert.h"
#include "lib/base/hlc.h"
#include "lib/wire/waits.h"
#include "tests/lib/simple_map.h"
#include "tests/unit/router/small_router.h"

enum { CLIENTS_MAX = 2048, LOADS_MAX = 8, CREDIT = 4096, QUEUE_MAX = 1 << 16 };
enum { ENTRY_MS = 200, GATE_MS = 400 };

struct client {
    struct slow_load *load;
    uint32_t unsent, lines_awaited;
    uint64_t began_ms;
    bool is_paused, has_ended;
};

struct queued {
    uint64_t number, due_ms;
    uint32_t router, size;
    uint16_t op_count;
    bool writes, is_refused;
    uint64_t came_ms;
};

struct queue {
    struct queued items[QUEUE_MAX];
    size_t first, end;
};

struct slow_shard slow_shards[3];
struct router *slow_routers[SLOW_ROUTERS];
static struct client clients[SLOW_ROUTERS][CLIENTS_MAX];
static struct slow_load loads[LOADS_MAX];
static struct queue entries[3], quick[3];
static uint64_t sequences[SLOW_ROUTERS][3], now_ms = 1000;
static bool has_hello[SLOW_ROUTERS][3];
static unsigned tags[3], key_count, load_count;
static struct counting counting;
static struct wire_arena *arena;
static struct base_builder bytes, packed;

/* ---- The node ---- */

static void post(uint32_t router, enum wire_type type, const ProtobufCMessage *body)
{
    packed.size = 0;
    wire_bundle_append(&packed, body);
    router_receive(slow_routers[router],
                   &(struct wire_envelope){.type = type,
                                           .cluster = {{7}},
                                           .storage = {{1}},
                                           .node = 1,
                                           .incarnation = 1,
                                           .body = base_builder_bytes(&packed),
                                           .payload = base_builder_bytes(&bytes)});
    bytes.size = 0;
}

static void answer(uint32_t shard, const struct queued *request)
{
    const struct wire_result result = {.kind = request->writes ? WIRE_RESULT_OK : WIRE_RESULT_NIL};
    Torc__Wire__Reply reply = TORC__WIRE__REPLY__INIT;
    uint16_t count = request->is_refused ? 0 : request->op_count;
    size_t most = WIRE_ANSWER_HEADER_SIZE + (size_t)count * WIRE_RESULT_HEADER_SIZE;
    uint8_t *at = base_builder_grow(&bytes, most);
    size_t size =
        wire_answer_begin(at, most, request->is_refused ? WIRE_BUSY : WIRE_DONE, request->number,
                          base_hlc_from_ms(now_ms), request->is_refused ? WIRE_BUSY_PACED : 0);
    while (size < most)
        size += wire_result_write(at + size, most - size, &result);
    wire_answer_end(at, size, count);
    reply.group = shard;
    reply.leader_node = reply.answer_count = 1;
    reply.clock = reply.stamp = base_hlc_from_ms(now_ms);
    reply.credit = sequences[request->router][shard] + CREDIT;
    post(request->router, WIRE_TYPE_REPLY, &reply.base);
}

static void answer_due(uint32_t shard, struct queue *queue)
{
    while (queue->first < queue->end && queue->items[queue->first % QUEUE_MAX].due_ms <= now_ms)
        answer(shard, &queue->items[queue->first++ % QUEUE_MAX]);
}

static void refuse_overdue(uint32_t shard, struct queue *queue)
{
    size_t end = queue->first;
    for (size_t i = queue->first; i < queue->end; i++) {
        struct queued request = queue->items[i % QUEUE_MAX];
        request.is_refused = request.due_ms == BASE_NEVER && now_ms >= request.came_ms + GATE_MS;
        if (request.is_refused)
            answer(shard, &request);
        else
            queue->items[end++ % QUEUE_MAX] = request;
    }
    queue->end = end;
}

static void shard_turn(uint32_t shard)
{
    struct queue *queue = &entries[shard];
    Torc__Wire__Welcome welcome = TORC__WIRE__WELCOME__INIT;
    welcome.group = shard;
    welcome.leader_node = 1;
    welcome.clock = welcome.stamp = base_hlc_from_ms(now_ms);
    for (uint32_t router = 0; router < SLOW_ROUTERS; router++) {
        welcome.credit = sequences[router][shard] + CREDIT;
        if (has_hello[router][shard])
            post(router, WIRE_TYPE_WELCOME, &welcome.base);
        has_hello[router][shard] = false;
    }
    answer_due(shard, &quick[shard]);
    answer_due(shard, queue);
    if (slow_shards[shard].has_gate)
        refuse_overdue(shard, queue);
    if (queue->items[queue->first % QUEUE_MAX].due_ms != BASE_NEVER)
        return;
    size_t size = 0, end = queue->first;
    size_t size_max =
        slow_shards[shard].has_gate ? (size_t)slow_shards[shard].kb_per_s * ENTRY_MS : SIZE_MAX;
    while (end < queue->end && size < size_max)
        size += queue->items[end++ % QUEUE_MAX].size;
    for (size_t i = queue->first; i < end; i++)
        queue->items[i % QUEUE_MAX].due_ms =
            now_ms + slow_shards[shard].trip_ms + size / slow_shards[shard].kb_per_s;
}

static bool is_pending(const struct queue *queue, uint32_t router, uint64_t number)
{
    static uint64_t highest[SLOW_ROUTERS];
    for (size_t i = queue->first; number <= highest[router] && i < queue->end; i++) {
        if (queue->items[i % QUEUE_MAX].number == number &&
            queue->items[i % QUEUE_MAX].router == router)
            return true;
    }
    highest[router] = number > highest[router] ? number : highest[router];
    return false;
}

static void requests_take(uint32_t router, const Torc__Wire__Request *part, struct base_bytes rest)
{
    const struct slow_shard *shard = &slow_shards[part->group];
    const struct wire_limits *limits =
        &router_courier_map(router_courier(slow_routers[router]))->limits;
    sequences[router][part->group] = part->sequence + part->request_count - 1;
    for (struct wire_request request;
         !shard->is_down && wire_request_read(rest, limits, &request) == TORC_OK;) {
        bool is_quick = wire_request_growth(&request) == WIRE_GROWTH_NONE && !shard->queues_reads;
        struct queue *queue = is_quick ? &quick[part->group] : &entries[part->group];
        TORC_ASSERT(queue->end - queue->first < QUEUE_MAX);
        if (!is_pending(queue, router, request.number))
            queue->items[queue->end++ % QUEUE_MAX] =
                (struct queued){.number = request.number,
                                .due_ms = is_quick ? now_ms + shard->trip_ms : BASE_NEVER,
                                .router = router,
                                .size = (uint32_t)request.encoded.size,
                                .op_count = request.op_count,
                                .writes = wire_request_writes(&request),
                                .came_ms = now_ms};
        rest = base_bytes_of(rest.data + request.encoded.size, rest.size - request.encoded.size);
    }
}

static void message_take(uint32_t router, const struct router_message *message)
{
    const ProtobufCMessage *body;
    const struct wire_envelope envelope = {message->type, .body = message->body,
                                           .payload = message->payload};
    enum torc_status status = wire_body_read(arena, &envelope, &body);
    TORC_ASSERT(status == TORC_OK);
    if (message->type == WIRE_TYPE_HELLO) {
        uint32_t shard = ((const Torc__Wire__Hello *)body)->group;
        has_hello[router][shard] = !slow_shards[shard].is_down;
    } else if (wire_type_has_requests(message->type)) {
        struct wire_bundle bundle;
        struct base_bytes payload;
        cr_assert_eq(wire_bundle_read(&envelope, body, &bundle), TORC_OK);
        for (const Torc__Wire__Request *part;
             (part = wire_bundle_next_request(&bundle, &payload)) != NULL;)
            requests_take(router, part, payload);
    }
}

/* ---- Clients ---- */

static void client_send(uint32_t router, uint32_t slot)
{
    struct client *client = &clients[router][slot];
    const struct slow_load *load = client->load;
    if (client->has_ended)
        return;
    if (client->lines_awaited == 0 && now_ms >= client->began_ms) {
        client->unsent = load->depth;
        client->lines_awaited = load->depth * load->lines;
    }
    while (client->unsent > 0 && !client->is_paused &&
           router_connection_read_max(slow_routers[router], slot) > 0) {
        for (; client->unsent > 0 && bytes.size < 16 << 10; client->unsent--) {
            for (const char *at = load->command; *at != '\0'; at++) {
                if (*at == 'K' || *at == 'H')
                    base_builder_format(&bytes, "{%u}%u", tags[load->shard],
                                        *at == 'K' ? ++key_count : 0);
                else if (*at == 'O')
                    base_builder_format(&bytes, "{%u}%u", tags[3 - load->shard], ++key_count);
                else if (*at == 'V')
                    memset(base_builder_grow(&bytes, SLOW_VALUE_SIZE), 'v', SLOW_VALUE_SIZE);
                else
                    *base_builder_grow(&bytes, 1) = (uint8_t)*at;
            }
            base_builder_text(&bytes, "\n");
        }
        router_connection_bytes(slow_routers[router], slot, base_builder_bytes(&bytes));
        bytes.size = 0;
    }
    client->has_ended = load->ends_after_ms != 0 && client->unsent == 0 && !client->is_paused &&
                        now_ms >= client->began_ms + load->ends_after_ms;
    if (client->has_ended)
        router_connection_ended(slow_routers[router], slot);
}

static void client_read(struct client *client, struct base_bytes replies)
{
    struct slow_load *load = client->load;
    load->socket_writes++;
    for (size_t first = 0, i = 0; i < replies.size; i++) {
        if (replies.data[i] != '\n')
            continue;
        bool is_error = replies.data[first] == '-';
        if (is_error)
            (void)snprintf(load->error, sizeof(load->error), "%.*s", (int)(i - first),
                           (const char *)replies.data + first);
        load->errors += is_error;
        load->replies += --client->lines_awaited % load->lines == 0 && !is_error;
        first = i + 1;
    }
    if (now_ms - client->began_ms > load->slowest_ms)
        load->slowest_ms = (uint32_t)(now_ms - client->began_ms);
    if (client->lines_awaited == 0)
        client->began_ms = now_ms + 1 + load->pause_ms;
}

static void turn_end(uint32_t router)
{
    struct router_ready ready;
    for (uint32_t slot = 0; clients[router][slot].load != NULL; slot++)
        client_send(router, slot);
    router_ready(slow_routers[router], &ready);
    if (now_ms % 128 == 0)
        router_check(slow_routers[router]);
    for (size_t i = 0; i < ready.message_count; i++)
        message_take(router, &ready.messages[i]);
    for (size_t i = 0; i < ready.action_count; i++) {
        const struct router_action *action = &ready.actions[i];
        TORC_ASSERT(action->type != ROUTER_CLOSE || clients[router][action->connection].has_ended);
        if (action->type == ROUTER_WRITE) {
            client_read(&clients[router][action->connection], action->bytes);
            (void)router_connection_written(slow_routers[router], action->connection);
        } else {
            clients[router][action->connection].is_paused = action->type == ROUTER_PAUSE;
        }
    }
}

void slow_run(uint32_t ms)
{
    for (size_t i = 0; i < load_count; i++)
        loads[i].replies = loads[i].errors = loads[i].slowest_ms = loads[i].socket_writes = 0;
    for (uint64_t end_ms = now_ms + ms; now_ms < end_ms; now_ms++) {
        for (uint32_t router = 0; router < SLOW_ROUTERS; router++)
            router_turn(slow_routers[router], now_ms * 1000, now_ms * 1000);
        shard_turn(1);
        shard_turn(2);
        for (uint32_t router = 0; router < SLOW_ROUTERS; router++)
            turn_end(router);
    }
}

struct slow_load *slow_add(struct slow_load load)
{
    cr_assert_lt(load_count, LOADS_MAX);
    load.lines += load.lines == 0;
    loads[load_count] = load;
    for (uint32_t i = 0; i < load.clients; i++)
        clients[load.router][small_open(slow_routers[load.router])] =
            (struct client){.load = &loads[load_count], .began_ms = now_ms};
    return &loads[load_count++];
}

void slow_begin(struct slow_shard both)
{
    const struct base_allocator *allocator = counting_init(&counting);
    struct router_config config = small_config();
    struct cluster_map map;
    Torc__Wire__MapReply reply = TORC__WIRE__MAP_REPLY__INIT;
    slow_shards[1] = slow_shards[2] = both;
    bytes = packed = base_builder_empty(allocator);
    arena = wire_arena_new(allocator, 1 << 20);
    config.clients_max = CLIENTS_MAX - 1;
    config.client_inflight_max = 4096;
    config.client_output_pause = config.client_output_max = config.clients_size_max = 256 << 20;
    config.courier.inflight_size_max = 256 << 20;
    config.courier.inflight_max = 65536;
    config.courier.request_timeout_ms = SLOW_TIMEOUT_MS;
    config.courier.resend_ms = 500;
    simple_map_init(&map, 1 /* node */, 2 /* shards */, 8 /* vnode bits */);
    map.limits.value_size_max = 1 << 20;
    map.limits.request_size_max = 2 << 20;
    reply.map = simple_map_message(&map);
    reply.version = map.version;
    for (uint32_t router = 0; router < SLOW_ROUTERS; router++) {
        slow_routers[router] = router_new(allocator, &config, now_ms * 1000);
        post(router, WIRE_TYPE_MAP, &reply.base);
    }
    torc__wire__map__free_unpacked(reply.map, NULL);
    cluster_map_fini(&map);
    for (unsigned tag = 1; tags[1] == 0 || tags[2] == 0; tag++, bytes.size = 0) {
        base_builder_format(&bytes, "{%u}", tag);
        tags[router_courier_key_group(router_courier(slow_routers[0]),
                                      base_builder_bytes(&bytes))] = tag;
    }
    slow_run(10);
}

void slow_end(void)
{
    for (uint32_t router = 0; router < SLOW_ROUTERS; router++)
        router_free(slow_routers[router]);
    base_builder_fini(&bytes);
    base_builder_fini(&packed);
    wire_arena_free(arena);
    counting_fini(&counting);
}
