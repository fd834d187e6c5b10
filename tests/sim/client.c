/* Clients: when they send requests, and what they learn from the outcomes. */
#include "tests/sim/client.h"

#include <stdio.h>
#include <string.h>

#include "lib/base/assert.h"
#include "tests/sim/checks.h"
#include "tests/sim/jobs/jobs.h"
#include "tests/sim/owned_keys.h"
#include "tests/sim/sim.h"
#include "tests/sim/stream.h"

enum { CLIENT_TOGETHER_PER_MILLE = 80, CLIENT_CHANGE_PER_MILLE = 30 };
enum { CLIENT_REST_US_MAX = 10 * 1000 * 1000 };

static const char *const kind_letters[SIM_KEY_KINDS] = {"r", "c", "l", "e", "o"};

static void init_client(struct sim *sim, uint32_t index)
{
    struct sim_client *client = &sim->clients[index];
    client->index = index;
    client->router = index % sim->options.routers;
    for (uint32_t i = 0; i < SIM_TASKS_MAX; i++) {
        client->tasks[i].client = index;
        client->tasks[i].index = i;
    }
    stream_init(sim, client);
}

/* Some names are long, and some share a hash tag in braces. */
static void make_name(const struct sim *sim, struct sim_key *key, uint32_t number)
{
    const char *letter = kind_letters[key->kind];
    if ((sim->options.seed + number) % 3 == 2)
        snprintf(key->name, sizeof(key->name), "{tag}%s%u", letter, number);
    else if ((sim->options.seed + number) % 7 == 3)
        snprintf(key->name, sizeof(key->name), "%s%u%050u", letter, number, 0);
    else
        snprintf(key->name, sizeof(key->name), "%s%u", letter, number);
}

void client_init(struct sim *sim)
{
    sim->key_count = sim->options.keys * SIM_KEY_KINDS;
    sim->keys = base_alloc_zero(sim->allocator, sim->key_count * sizeof(*sim->keys));
    for (uint32_t i = 0; i < sim->key_count; i++) {
        struct sim_key *key = &sim->keys[i];
        key->kind = (enum sim_key_kind)(i % SIM_KEY_KINDS);
        key->may_be_locked =
            key->kind == SIM_KEY_EXPIRING ? i / SIM_KEY_KINDS % 2 == 1 : key->kind != SIM_KEY_OWNED;
        make_name(sim, key, i / SIM_KEY_KINDS);
    }
    for (uint32_t i = 0; i < sim->options.clients; i++)
        init_client(sim, i);
    jobs_init(sim);
}

void client_fini(struct sim *sim)
{
    jobs_fini(sim);
    caches_free(sim);
    messages_free(sim);
    for (uint32_t i = 0; i < sim->options.clients; i++)
        stream_fini(sim, &sim->clients[i]);
    for (uint32_t i = 0; i < sim->key_count; i++) {
        struct sim_key *key = &sim->keys[i];
        base_array_free(sim->allocator, key->words, &key->words_capacity, sizeof(*key->words));
        check_expiry_free(sim, key);
        base_free(sim->allocator, key->final.bytes, key->final.size);
    }
    base_free(sim->allocator, sim->keys, sim->key_count * sizeof(*sim->keys));
}

/* ---- Sending ---- */

static void schedule_next(struct sim *sim, struct sim_client *client)
{
    bool rush = sim->now_us < sim->overload_until_us && client->burst > 0;
    uint64_t most_us = rush ? 200 : 2 * sim->options.think_us_mean * (client->burst + 2) / 3;
    /* A job of many steps makes a long burst. The rest after it must not outlast the run. */
    most_us = most_us < CLIENT_REST_US_MAX ? most_us : CLIENT_REST_US_MAX;
    client->resting = true;
    sim_push(sim, (struct sim_event){.at_us = sim->now_us + sim_draw(sim, 1, most_us),
                                     .type = SIM_CLIENT,
                                     .place = client->index});
}

void client_rest(struct sim *sim, struct sim_client *client)
{
    if (client->in_flight == 0 && client->stream->state < SIM_STREAM_LEAVING && !client->asking &&
        !client->resting)
        schedule_next(sim, client);
}

uint64_t client_router_unknown(const struct sim *sim, const struct sim_client *client)
{
    const struct sim_router *router = &sim->routers[client->router];
    return router->is_whole && router->whole != NULL
               ? router_courier_counters(sim_router_courier(router))->unknown
               : 0;
}

void client_begin(struct sim *sim, struct sim_client *client, struct sim_task *task)
{
    task->busy = true;
    task->is_batched = (sim_keeps_strict_order(sim) || sim->options.has_events) &&
                       sim->routers[client->router].is_whole;
    task->unknown_before = client_router_unknown(sim, client);
    client->in_flight++;
    client->burst++;
    task->asked_us = sim->now_us;
    task->is_in_write = wire_op_writes(task->op.type);
    task->timeout_us = task->stale_ms = task->request_size = 0;
    check_expiry_asked(sim, &sim->keys[task->key], task);
    recorder_begin(sim, task);
    sim_trace(sim, "ask", client->index, task->key, task->op.type, task->op.value.size);
}

/* A courier joins the operations of one client on one key into one request, whose wait it extends as a whole. */
static void joining_note(const struct sim *sim, struct sim_client *client, struct sim_task *task)
{
    const uint64_t join_us = 1000ull * sim->options.request_timeout_ms / 8;
    for (struct sim_task *at = client->tasks; at < client->tasks + SIM_TASKS_MAX; at++) {
        if (at->busy && at->key == task->key && at->asked_us + join_us >= task->asked_us) {
            at->is_in_write |= wire_op_writes(task->op.type);
            task->is_in_write |= wire_op_writes(at->op.type);
        }
    }
}

static void ask(struct sim *sim, struct sim_client *client, struct sim_task *task)
{
    struct sim_router *router = &sim->routers[client->router];
    client_begin(sim, client, task);
    if (router->is_whole) {
        resp_client_ask(sim, client->stream, task, 1);
        return;
    }
    joining_note(sim, client, task);
    sim_router_add(sim, router, task);
}

static bool is_rushing(const struct sim *sim)
{
    return sim->now_us < sim->overload_until_us;
}

/* Limits writes of registers: with many at once the checker of histories cannot decide in its
 * limits which order explains the answers. */
static bool has_too_many_writes(const struct sim *sim, const struct sim_client *client,
                                const struct sim_task *task)
{
    if (sim->keys[task->key].kind != SIM_KEY_REGISTER)
        return false;
    for (uint32_t i = 0; i < task->index; i++) {
        if (client->tasks[i].busy && sim->keys[client->tasks[i].key].kind == SIM_KEY_REGISTER)
            return true;
    }
    return is_rushing(sim);
}

/* Sends one command on several keys, with the tasks from `first` on. Returns their number; 0: it
 * sends none this time. */
static uint32_t ask_together(struct sim *sim, struct sim_client *client, uint32_t first)
{
    const struct sim_options *options = &sim->options;
    uint32_t room = SIM_TASKS_MAX - first;
    if (!sim->routers[client->router].is_whole || room < 2 ||
        !sim_chance(sim, CLIENT_TOGETHER_PER_MILLE))
        return 0;
    struct sim_task *tasks = &client->tasks[first];
    uint32_t count =
        (uint32_t)sim_draw(sim, 2, room < CLIENT_TOGETHER_MAX ? room : CLIENT_TOGETHER_MAX);
    bool writes = count <= options->keys && sim_chance(sim, 300) && !is_rushing(sim);
    if (writes)
        workload_choose_writes(sim, tasks, count);
    else
        workload_choose_reads(sim, tasks, count);
    for (uint32_t i = 0; i < count; i++) {
        client_begin(sim, client, &tasks[i]);
        tasks[i].is_batched = true;
    }
    resp_client_ask(sim, client->stream, tasks, count);
    sim->coverage->read_together += !writes;
    sim->coverage->written_together += writes;
    return count;
}

/* Sends one request or several. Commands of one connection on one key take effect in this order. */
static void ask_burst(struct sim *sim, struct sim_client *client)
{
    bool rush = is_rushing(sim);
    uint64_t left = !rush && sim_chance(sim, sim->options.narrowing.rounds ? 300 : 600)
                        ? 1
                        : sim_draw(sim, 1, SIM_TASKS_MAX);
    uint64_t most = sim->options.operations_max;
    bool only_writes =
        sim->options.narrowing.rounds && sim_chance(sim, 600); /* So they make a round. */
    for (uint32_t i = 0; left > 0 && i < SIM_TASKS_MAX; i++, left--) {
        if (most != 0 && sim->operations_asked == most)
            return; /* Requests after the faults are not counted. */
        sim->operations_asked++;
        uint32_t together = ask_together(sim, client, i);
        if (together == 0)
            together = transaction_ask(sim, client, i);
        if (together > 0) {
            i += together - 1;
            continue;
        }
        do
            workload_choose(sim, &client->tasks[i]);
        while (has_too_many_writes(sim, client, &client->tasks[i]) ||
               (only_writes && !wire_op_writes(client->tasks[i].op.type)));
        ask(sim, client, &client->tasks[i]);
    }
}

static bool any_busy(const struct sim *sim)
{
    for (uint32_t i = 0; i < sim->options.clients; i++) {
        if (sim->clients[i].in_flight > 0)
            return true;
    }
    return false;
}

bool client_all_read(const struct sim *sim)
{
    return sim->keys_read == sim->key_count && !any_busy(sim) && check_scan_is_over(sim);
}

static void ask_final(struct sim *sim, struct sim_client *client)
{
    if (client->index != 0 || any_busy(sim))
        return;
    if (workload_choose_final(sim, &client->tasks[0]))
        ask(sim, client, &client->tasks[0]);
    else if (!check_scan_is_over(sim) && !sim->scan.waits && sim->routers[client->router].is_whole)
        resp_client_scan(sim, client->stream);
}

/* Ends its side of the connection. It goes to another router once this one has closed the other
 * side. */
static void end_connection(struct sim *sim, struct sim_stream *stream)
{
    stream->state = SIM_STREAM_LEAVING;
    stream_send(sim, stream, &stream->in, SIM_PIECE_END, base_bytes_of(NULL, 0));
}

/* Makes sure that the client has a router to ask. Returns false if it has to wait. */
static bool connect(struct sim *sim, struct sim_client *client)
{
    struct sim_stream *stream = client->stream;
    bool changes = sim->options.routers > 1 && sim_chance(sim, CLIENT_CHANGE_PER_MILLE);
    /* After the faults, all clients end up at whole routers. */
    if (stream->state == SIM_STREAM_CLOSED &&
        (changes || sim->healed || sim->routers[client->router].is_whole))
        client->router = (uint32_t)sim_draw(sim, 0, sim->options.routers - 1);
    else if (changes && !sim->healed)
        end_connection(sim, stream);
    if (stream->state == SIM_STREAM_LEAVING)
        return false;
    const struct sim_router *router = &sim->routers[client->router];
    if (router->is_whole && stream->state == SIM_STREAM_CLOSED)
        stream_open(sim, stream, client->router);
    return router->is_whole || router_courier_map(router->courier) != NULL;
}

void client_act(struct sim *sim, struct sim_client *client)
{
    client->resting = false;
    if (client->in_flight > 0 || client->stream->state >= SIM_STREAM_LEAVING)
        return;
    client->burst = 0;
    if (!connect(sim, client)) {
        if (client->stream->state != SIM_STREAM_LEAVING)
            client_rest(sim, client);
        return;
    }
    client->asking = true;
    if (sim->healed)
        ask_final(sim, client);
    else if (!jobs_ask(sim, client) && !recover_is_ahead(sim))
        ask_burst(sim, client);
    if (client->stream->state == SIM_STREAM_OPEN)
        resp_client_flush(sim, client->stream);
    client->asking = false;
    client_rest(sim, client);
}

/* ---- Outcomes ---- */

/* Counts what counters and lists must contain at the end. */
static void note_result(struct sim *sim, const struct sim_task *task, enum router_outcome_type type,
                        bool error)
{
    struct sim_key *key = &sim->keys[task->key];
    enum history_outcome outcome = type == ROUTER_UNKNOWN              ? HISTORY_UNKNOWN
                                   : type == ROUTER_ANSWERED && !error ? HISTORY_OK
                                                                       : HISTORY_FAILED;
    if (task->op.type == WIRE_OP_ADD && outcome == HISTORY_OK)
        key->added_acked += (int64_t)task->op.a;
    else if (task->op.type == WIRE_OP_ADD && outcome == HISTORY_UNKNOWN)
        key->added_unknown += (int64_t)task->op.a;
    else if (key->kind == SIM_KEY_LIST && task->op.type == WIRE_OP_APPEND)
        key->words[task->word].outcome = outcome;
}

void client_end(struct sim *sim, struct sim_task *task)
{
    struct sim_client *client = &sim->clients[task->client];
    task->busy = task->is_final = false;
    client->in_flight--;
}

void client_abandon(struct sim *sim, struct sim_task *task)
{
    note_result(sim, task, ROUTER_UNKNOWN, false);
    own_abandoned(sim, task);
    sim->coverage->unknown++;
    client_end(sim, task);
}

void client_drop_undone(struct sim *sim, struct sim_task *task)
{
    recorder_end(sim, task, &(struct router_outcome){.type = ROUTER_NOTHING_DONE});
    note_result(sim, task, ROUTER_NOTHING_DONE, false);
    own_abandoned(sim, task);
    sim->coverage->commands_not_begun++;
    client_end(sim, task);
}

static void keep_final(struct sim *sim, struct sim_key *key, const struct wire_result *result)
{
    key->final.read = true;
    key->final.present = result->kind == WIRE_RESULT_BYTES;
    key->final.size = result->bytes.size;
    if (key->final.size == 0)
        return;
    key->final.bytes = base_alloc(sim->allocator, key->final.size);
    memcpy(key->final.bytes, result->bytes.data, key->final.size);
}

static void count(struct sim *sim, const struct router_outcome *outcome)
{
    sim->coverage->answered += outcome->type == ROUTER_ANSWERED;
    sim->coverage->nothing_done += outcome->type == ROUTER_NOTHING_DONE;
    sim->coverage->unknown += outcome->type == ROUTER_UNKNOWN;
    sim->coverage->refused += outcome->type == ROUTER_REFUSED;
}

/* Only an APPEND may pass the limit on values. Its history tells whether it did. */
static void check_error(struct sim *sim, const struct sim_task *task,
                        const struct wire_result *result)
{
    if (task->op.type != WIRE_OP_APPEND || result->error != WIRE_ERROR_TOO_LARGE)
        sim_fail(sim, "answers", "client %u: operation %d on %s fails with error %d",
                 task->client + 1, (int)task->op.type, sim->keys[task->key].name,
                 (int)result->error);
}

static void note_outcome(struct sim *sim, const struct sim_task *task,
                         const struct router_outcome *outcome)
{
    static const struct wire_result none;
    const struct wire_result *result = outcome->type == ROUTER_ANSWERED ? outcome->result : &none;
    const uint64_t numbers[] = {task->client, task->key,      outcome->type,  outcome->clock,
                                result->kind, result->number, result->version};
    sim_note(sim,
             base_hash_seeded(result->bytes, base_hash(base_bytes_of(numbers, sizeof(numbers)))));
}

/* While disks are nearly full, only operations that add data may be refused. */
static void check_read_only(struct sim *sim, const struct sim_task *task)
{
    enum wire_op_type type = task->op.type;
    if (type == WIRE_OP_GET || type == WIRE_OP_STAT || type == WIRE_OP_DELETE ||
        type == WIRE_OP_EXPIRE || type == WIRE_OP_PERSIST)
        sim_fail(sim, "room", "client %u: a nearly full disk refuses operation %d on %s",
                 task->client + 1, (int)type, sim->keys[task->key].name);
}

const struct router_outcome client_no_time = {.type = ROUTER_NOTHING_DONE,
                                              .reason = CLIENT_NO_TIME};

void client_done(void *context, void *call, uint32_t part, const struct router_outcome *outcome)
{
    static const struct router_outcome read_only = {.type = ROUTER_NOTHING_DONE,
                                                    .reason = CLIENT_READ_ONLY};
    struct sim *sim = context;
    struct sim_task *task = call;
    TORC_ASSERT(part == 0 && task->busy);
    if (task->request_size > 0) {
        transaction_done(sim, task, outcome);
        return;
    }
    if (outcome->type == ROUTER_REFUSED && outcome->status == TORC_FULL) {
        check_read_only(sim, task);
        outcome = &read_only;
    }
    if (outcome->type == ROUTER_REFUSED && outcome->status == TORC_BUSY) {
        check_clock_refused(sim, task);
        outcome = &client_no_time;
    }
    sim->coverage->read_only +=
        outcome->reason != NULL && strcmp(outcome->reason, CLIENT_READ_ONLY) == 0;
    count(sim, outcome);
    check_outcome_in_time(sim, task);
    check_outcome_not_early(sim, task, outcome);
    bool answered = outcome->type == ROUTER_ANSWERED;
    if (answered)
        check_level_answered(sim, task);
    if (answered)
        sim_histogram_add(&sim->figures[wire_op_writes(task->op.type) ? SIM_WRITE_US : SIM_READ_US],
                          sim->now_us - task->asked_us);
    bool error = answered && outcome->result->kind == WIRE_RESULT_ERROR;
    sim_trace(sim, "outcome", task->client, task->key, (uint64_t)outcome->type,
              answered ? outcome->result->version : 0);
    note_outcome(sim, task, outcome);
    if (outcome->type == ROUTER_REFUSED)
        sim_fail(sim, "answers", "a request was refused: %s (%s)",
                 torc_status_text(outcome->status), outcome->reason);
    if (error && sim->keys[task->key].kind != SIM_KEY_OWNED)
        check_error(sim, task, outcome->result);
    recorder_end(sim, task, outcome);
    note_result(sim, task, outcome->type, error);
    check_expiry(sim, task, outcome);
    own_heard(sim, task, outcome);
    if (answered && task->op.type == WIRE_OP_GET && sim->keys[task->key].kind == SIM_KEY_LIST)
        check_list_read(sim, task, outcome->result);
    if (answered && task->is_final && task->op.type == WIRE_OP_GET)
        keep_final(sim, &sim->keys[task->key], outcome->result);
    else if (answered && !error && task->is_final)
        sim->keys[task->key].final.written = true;
    client_end(sim, task);
    client_rest(sim, &sim->clients[task->client]);
}
