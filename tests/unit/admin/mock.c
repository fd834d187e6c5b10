#include "tests/unit/admin/mock.h"

#include <criterion/criterion.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "admin/client/first_map.h"
#include "lib/base/version.h"
#include "lib/wire/envelope.h"
#include "lib/wire/op.h"

enum { ANSWER_SIZE_MAX = 1 << 16, ARGUMENTS_MAX = 16 };

/* ---- The map ---- */

static void map_make(struct mock *mock)
{
    static struct admin_map_spec spec;
    const struct mock_options *options = &mock->options;
    spec = (struct admin_map_spec){
        .cluster = {{0xcc}},
        .node_count = 1,
        .shard_count = options->shards,
        .replica_count = 1,
        .vnode_count = MOCK_VNODES,
        .feature_level = options->feature_level == 0 ? TORC_LEVEL_MAX : options->feature_level};
    spec.nodes[0].id = 1;
    spec.nodes[0].storage.bytes[0] = 1;
    snprintf(spec.nodes[0].address, sizeof(spec.nodes[0].address), "%s", mock->address);
    struct cluster_map *first;
    cr_assert_null(admin_map_make(&spec, &first));
    Torc__Wire__Map *map = mock->map = admin_map_message(first);
    admin_map_free(first);
    for (uint32_t v = 0; v < MOCK_VNODES; v++)
        map->ring->owners[v] = 1 + v % (options->shards - options->empty_shards);
    memcpy(map->ring->targets, map->ring->owners, MOCK_VNODES * sizeof(*map->ring->targets));
}

static void vnodes_arrive(struct mock *mock)
{
    Torc__Wire__Ring *ring = mock->map->ring;
    uint32_t left = mock->options.moved_per_status;
    if (mock->options.idle_statuses > 0) {
        mock->options.idle_statuses--;
        return;
    }
    for (uint32_t v = 0; v < ring->n_targets && left > 0 && !mock->map->moves->paused; v++) {
        if (ring->owners[v] == ring->targets[v])
            continue;
        ring->owners[v] = ring->targets[v];
        mock->map->version++;
        mock->arrived++;
        left--;
    }
}

/* ---- Answers ---- */

static void answer(struct mock *mock, uint64_t route, enum wire_type type,
                   const ProtobufCMessage *body, struct base_bytes payload)
{
    static uint8_t packed[ANSWER_SIZE_MAX], message[2 * ANSWER_SIZE_MAX];
    struct wire_envelope envelope = {
        .type = type, .cluster = {{0xcc}}, .node = 1, .number = ++mock->number, .payload = payload};
    cr_assert_lt(protobuf_c_message_get_packed_size(body), sizeof(packed));
    envelope.body = base_bytes_of(packed, protobuf_c_message_pack(body, packed));
    wire_envelope_write(&envelope, message);
    enum torc_status status =
        net_answer(mock->net, route, base_bytes_of(message, wire_envelope_size(&envelope)));
    (void)status; /* The client may be gone. */
}

/* Tells one row at a time. */
static void rows_fill(const struct mock *mock, const Torc__Wire__VnodeRowsRequest *request,
                      Torc__Wire__VnodeRows *ret_rows)
{
    static Torc__Wire__VnodeRow row, *pointers[] = {&row};
    const struct mock_rows *rows =
        request->group == 1 ? &mock->options.old_rows : &mock->options.new_rows;
    size_t next = 0;
    for (size_t i = 0; i < rows->count; i++) {
        const ProtobufCBinaryData *key = &rows->items[i].key;
        if (key->len == request->after.len && memcmp(key->data, request->after.data, key->len) == 0)
            next = i + 1;
    }
    torc__wire__vnode_rows__init(ret_rows);
    if (next == rows->count)
        return;
    row = rows->items[next];
    ret_rows->n_rows = 1;
    ret_rows->rows = pointers;
    ret_rows->more = next + 1 < rows->count;
}

static void usage_fill(const struct mock *mock, Torc__Wire__StatusReply *reply)
{
    static Torc__Wire__GroupUsage usages[32], *pointers[32];
    static uint32_t steps[32][MOCK_VNODES];
    static uint64_t bytes[32][MOCK_VNODES], reads[32][MOCK_VNODES], spans[MOCK_VNODES];
    const struct mock_options *options = &mock->options;
    for (uint32_t s = 0; s < options->shards; s++) {
        Torc__Wire__GroupUsage *usage = pointers[s] = &usages[s];
        uint32_t count = 0, last = 0;
        for (uint32_t v = 0; v < MOCK_VNODES; v++) {
            spans[v] = 30000;
            if (mock->map->ring->owners[v] != s + 1)
                continue;
            steps[s][count] = v - last;
            bytes[s][count] = options->vnode_bytes[v];
            reads[s][count++] = options->vnode_reads == NULL ? 0 : options->vnode_reads[v];
            last = v;
        }
        torc__wire__group_usage__init(usage);
        usage->group = s + 1;
        usage->knows_bytes = true;
        usage->n_vnode_steps = usage->n_bytes = usage->n_reads = usage->n_load_spans_ms = count;
        usage->vnode_steps = steps[s];
        usage->bytes = bytes[s];
        usage->reads = reads[s];
        usage->load_spans_ms = spans;
    }
    reply->n_usage = options->shards;
    reply->usage = pointers;
}

static void status_answer(struct mock *mock, uint64_t route, const struct wire_envelope *question)
{
    static uint8_t storage[WIRE_ID_SIZE] = {1};
    Torc__Wire__StatusReply reply = TORC__WIRE__STATUS_REPLY__INIT;
    Torc__Wire__ReplicaStatus replicas[32], *pointers[32];
    Torc__Wire__MoveStatus move = TORC__WIRE__MOVE_STATUS__INIT, *moves[] = {&move};
    Torc__Wire__Outage outage = TORC__WIRE__OUTAGE__INIT, *outages[] = {&outage};
    Torc__Wire__Generation generation = TORC__WIRE__GENERATION__INIT;
    vnodes_arrive(mock);
    reply.uptime_ms = mock->uptime_ms += 1000;
    reply.processors = mock->options.load.processors.count;
    reply.processors_busy_percent = mock->options.load.processors.busy_percent;
    for (size_t i = 0; i < mock->map->n_groups; i++) {
        torc__wire__replica_status__init(&replicas[i]);
        replicas[i].group = mock->map->groups[i]->id;
        replicas[i].replica = mock->map->groups[i]->replicas[0]->id;
        replicas[i].role = 3;
        replicas[i].serving = replicas[i].group != 0 || !mock->options.no_placement_leader;
        replicas[i].serving &= reply.uptime_ms / 1000 > mock->options.leaderless_statuses;
        replicas[i].writing_ms = reply.uptime_ms * mock->options.load.writing_percent / 100;
        replicas[i].generation = &generation;
        pointers[i] = &replicas[i];
    }
    if (mock->options.obstacle != NULL) {
        move.from = 1;
        move.to = mock->options.shards;
        move.state = mock->options.differs ? 4 : 2;
        move.obstacle = (char *)(uintptr_t)mock->options.obstacle;
        move.differs = mock->options.differs;
        replicas[1].n_moves = 1;
        replicas[1].moves = moves;
    }
    Torc__Wire__ToolReport *tools[] = {(Torc__Wire__ToolReport *)(uintptr_t)mock->options.tool};
    reply.n_tools = tools[0] != NULL;
    reply.tools = tools;
    outage.ms = mock->options.outage_ms;
    outage.vnodes = mock->arrived;
    replicas[1].n_outages = outage.ms > 0 && outage.vnodes > 0;
    replicas[1].outages = outages;
    replicas[1].uncompared = mock->options.uncompared;
    Torc__Wire__VnodeRows rows;
    Torc__Wire__StatusRequest *request =
        torc__wire__status_request__unpack(NULL, question->body.size, question->body.data);
    cr_assert_not_null(request);
    if (request->vnode_rows != NULL) {
        rows_fill(mock, request->vnode_rows, &rows);
        reply.vnode_rows = &rows;
    }
    if (request->usage && mock->options.vnode_bytes != NULL)
        usage_fill(mock, &reply);
    reply.id = request->id;
    reply.node = 1;
    reply.initialised = 1;
    reply.level_max = TORC_LEVEL_MAX;
    reply.storage = (ProtobufCBinaryData){WIRE_ID_SIZE, storage};
    reply.map_version = mock->map->version;
    if (mock->options.outdates_reports) {
        reply.level = mock->map->feature_level;
        mock->map->version++;
    }
    reply.n_replicas = mock->map->n_groups;
    reply.replicas = pointers;
    answer(mock, route, WIRE_TYPE_STATUS, &reply.base, base_bytes_of(NULL, 0));
    torc__wire__status_request__free_unpacked(request, NULL);
}

static void map_answer(struct mock *mock, uint64_t route)
{
    Torc__Wire__MapReply reply = TORC__WIRE__MAP_REPLY__INIT;
    reply.map = mock->map;
    reply.version = mock->map->version;
    answer(mock, route, WIRE_TYPE_MAP, &reply.base, base_bytes_of(NULL, 0));
}

/* Lists the keys of a shard's vnodes from a token on. */
static void keys_write(const struct mock *mock, uint32_t shard, const struct wire_op *scan,
                       struct wire_result *ret_result)
{
    static uint8_t keys[4096];
    size_t size = 0;
    uint64_t count = 0, next = 0;
    for (uint32_t v = 0; v < MOCK_VNODES && next == 0; v++) {
        uint64_t token = (uint64_t)v << 58 | 2;
        bool has =
            mock->map->ring->owners[v] == shard || (v != 0 && v == mock->options.double_vnode);
        if (mock->options.short_scans && v > scan->a >> 58)
            next = (uint64_t)v << 58;
        if (!has || token < scan->a || next != 0)
            continue;
        if (count++ < scan->b)
            size +=
                wire_key_write(keys + size, sizeof(keys) - size, token, base_bytes_text("a key"));
        else
            next = token;
    }
    *ret_result = (struct wire_result){
        .kind = WIRE_RESULT_KEYS, .number = next, .bytes = base_bytes_of(keys, size)};
}

static void result_make(const struct mock *mock, uint32_t shard, const struct wire_op *op,
                        struct wire_result *ret_result)
{
    static uint8_t value_size[sizeof(uint64_t)];
    if (op->type == WIRE_OP_SCAN) {
        keys_write(mock, shard, op, ret_result);
        return;
    }
    cr_assert_eq(op->type, WIRE_OP_STAT);
    base_put_le64(value_size, MOCK_VALUE_SIZE);
    *ret_result = (struct wire_result){.kind = WIRE_RESULT_STAT,
                                       .bytes = base_bytes_of(value_size, sizeof(value_size))};
}

static void request_answer(struct mock *mock, uint64_t route, const struct wire_envelope *question)
{
    static const struct wire_limits limits = {4096, 8 << 20, 9 << 20};
    static uint8_t bytes[ANSWER_SIZE_MAX];
    struct wire_request request;
    struct wire_op op;
    size_t cursor = 0;
    Torc__Wire__Request *head =
        torc__wire__request__unpack(NULL, question->body.size, question->body.data);
    cr_assert_not_null(head);
    cr_assert_eq(wire_request_read(question->payload, &limits, &request), TORC_OK);
    size_t size = wire_answer_begin(bytes, sizeof(bytes), WIRE_DONE, request.number, 1, 0);
    while (wire_op_next(&request, &cursor, &op)) {
        struct wire_result result;
        result_make(mock, head->group, &op, &result);
        size += wire_result_write(bytes + size, sizeof(bytes) - size, &result);
    }
    wire_answer_end(bytes, size, request.op_count);
    Torc__Wire__Reply reply = TORC__WIRE__REPLY__INIT;
    reply.answer_count = 1;
    answer(mock, route, WIRE_TYPE_REPLY, &reply.base, base_bytes_of(bytes, size));
    torc__wire__request__free_unpacked(head, NULL);
}

static enum torc_status place(struct mock *mock, const Torc__Wire__Place *change)
{
    Torc__Wire__Map *map = mock->map;
    if (change->change_case == TORC__WIRE__PLACE__CHANGE_RAISE_LEVEL)
        return TORC_OK; /* The map keeps its level, as that of a node that lags does. */
    if (change->change_case == TORC__WIRE__PLACE__CHANGE_SET_MOVES) {
        map->moves->paused = change->set_moves->paused;
        map->moves->bytes_max = change->set_moves->bytes_max;
        mock->settings++;
    } else {
        const Torc__Wire__SetTargets *set = change->set_targets;
        cr_assert_eq(change->change_case, TORC__WIRE__PLACE__CHANGE_SET_TARGETS);
        if (set->map_version != 0 && mock->options.stale_orders > 0) {
            mock->options.stale_orders--;
            map->version++;
            return TORC_STALE;
        }
        if (set->map_version != 0 && set->map_version != map->version)
            return TORC_STALE;
        cr_assert_eq(set->n_vnodes, set->n_targets);
        for (size_t i = 0; i < set->n_vnodes; i++)
            map->ring->targets[set->vnodes[i]] = set->targets[i];
        mock->orders++;
        mock->cause = set->decision == NULL ? 0 : set->decision->cause;
        mock->chosen_by = set->choice == NULL ? UINT32_MAX : set->choice->by;
    }
    map->version++;
    return TORC_OK;
}

static void place_answer(struct mock *mock, uint64_t route, const struct wire_envelope *question)
{
    Torc__Wire__Result result = TORC__WIRE__RESULT__INIT;
    Torc__Wire__Place *change =
        torc__wire__place__unpack(NULL, question->body.size, question->body.data);
    cr_assert_not_null(change);
    result.id = change->id;
    result.status = place(mock, change);
    answer(mock, route, WIRE_TYPE_RESULT, &result.base, base_bytes_of(NULL, 0));
    torc__wire__place__free_unpacked(change, NULL);
}

/* The mock has no rows that `verify` could compare. */
static void backup_answer(struct mock *mock, uint64_t route, const struct wire_envelope *question)
{
    Torc__Wire__Result result = TORC__WIRE__RESULT__INIT;
    Torc__Wire__Backup *step =
        torc__wire__backup__unpack(NULL, question->body.size, question->body.data);
    cr_assert_not_null(step);
    result.id = step->id;
    result.status = TORC_UNSUPPORTED;
    result.text = "has no rows";
    answer(mock, route, WIRE_TYPE_BACKUP_REPLY, &result.base, base_bytes_of(NULL, 0));
    torc__wire__backup__free_unpacked(step, NULL);
}

static void on_request(void *context, uint64_t route, struct base_bytes message)
{
    struct mock *mock = context;
    struct wire_envelope question;
    cr_assert_eq(wire_envelope_read(message, &question), TORC_OK);
    switch (question.type) {
    case WIRE_TYPE_STATUS_REQUEST:
        status_answer(mock, route, &question);
        break;
    case WIRE_TYPE_MAP_REQUEST:
        map_answer(mock, route);
        break;
    case WIRE_TYPE_REQUEST:
        request_answer(mock, route, &question);
        break;
    case WIRE_TYPE_PLACE:
        place_answer(mock, route, &question);
        break;
    case WIRE_TYPE_BACKUP:
        backup_answer(mock, route, &question);
        break;
    case WIRE_TYPE_RECOVER: /* It stays silent, as a node that is down does. */
        break;
    default:
        cr_assert_fail("a question of type %s", wire_type_name(question.type));
    }
}

/* ---- The server's thread ---- */

static void on_answer(void *context, struct net_peer *peer, struct base_bytes message)
{
    (void)context;
    (void)peer;
    (void)message;
}

static void on_closed(void *context)
{
    (void)context;
}

static void on_stop(uv_async_t *stop)
{
    struct mock *mock = stop->data;
    uv_close((uv_handle_t *)stop, NULL);
    net_close(mock->net, on_closed, NULL);
}

static void *serve(void *context)
{
    struct mock *mock = context;
    struct net_config config = {
        .listen = "tcp://127.0.0.1:*", .queue_max = 100, .message_size_max = 1 << 20};
    struct net_callbacks callbacks = {
        .on_request = on_request, .on_answer = on_answer, .context = mock};
    char text[NET_TEXT_SIZE];
    uv_loop_init(&mock->loop);
    uv_async_init(&mock->loop, &mock->stop, on_stop);
    mock->stop.data = mock;
    cr_assert_eq(net_open(&mock->loop, &config, &callbacks, text, &mock->net), TORC_OK, "%s", text);
    size_t size = strlen(net_address(mock->net)) + 1;
    cr_assert_leq(size, sizeof(mock->address));
    memcpy(mock->address, net_address(mock->net), size);
    map_make(mock);
    pthread_barrier_wait(&mock->ready);
    uv_run(&mock->loop, UV_RUN_DEFAULT);
    uv_loop_close(&mock->loop);
    return NULL;
}

void mock_start(struct mock *mock, const struct mock_options *options)
{
    *mock = (struct mock){.options = *options};
    pthread_barrier_init(&mock->ready, NULL, 2);
    cr_assert_eq(pthread_create(&mock->thread, NULL, serve, mock), 0);
    pthread_barrier_wait(&mock->ready);
}

void mock_stop(struct mock *mock)
{
    uv_async_send(&mock->stop);
    pthread_join(mock->thread, NULL);
    pthread_barrier_destroy(&mock->ready);
    torc__wire__map__free_unpacked(mock->map, NULL);
}

int mock_run(const struct mock *mock, int (*command)(int argc, char **argv), char *text,
             size_t text_size, ...)
{
    static char name[] = "command", option[] = "--nodes";
    char address[NET_TEXT_SIZE], *argv[ARGUMENTS_MAX] = {name, option, address};
    int argc = 3, outputs[2];
    va_list more;
    snprintf(address, sizeof(address), "%s", mock->address);
    va_start(more, text_size);
    for (char *word = va_arg(more, char *); word != NULL; word = va_arg(more, char *))
        argv[argc++] = word;
    va_end(more);
    FILE *file = tmpfile();
    fflush(stdout);
    fflush(stderr);
    for (int fd = 1; fd <= 2; fd++) {
        outputs[fd - 1] = dup(fd);
        dup2(fileno(file), fd);
    }
    int code = command(argc, argv);
    fflush(stdout);
    fflush(stderr);
    for (int fd = 1; fd <= 2; fd++) {
        dup2(outputs[fd - 1], fd);
        close(outputs[fd - 1]);
    }
    rewind(file);
    text[fread(text, 1, text_size - 1, file)] = '\0';
    fclose(file);
    return code;
}
