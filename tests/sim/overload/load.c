#include "tests/sim/overload/load.h"

#include "lib/base/assert.h"
#include "router/libtorc/client.h"
#include "tests/sim/jobs/jobs.h"
#include "tests/sim/overload/writes.h"
#include "tests/sim/resp.h"
#include "tests/sim/sim.h"
#include "tests/sim/stream.h"

enum {
    SECOND_US = 1000000,
    SOCKET_WRITES_MAX = 64,
    READ_WRITES_MAX = 16,     /* One read of a socket gives so many: about 64 KiB. */
    LIBRARY_CALLS_MAX = 4096, /* The default of torc.h. */
    LIGHT_PAUSE_US = 200000,
    LIGHT_KEYS = 16,
};

/* A command, a transaction or a call that has no outcome yet. */
struct asked {
    struct asked *next;
    struct sender *sender;
    uint32_t pair;
    uint32_t replies_left;
};

struct sender {
    enum load_role role;
    struct sim_router *router;
    uint32_t connection;
    bool is_open, is_paused;
    uint32_t unread; /* Commands in the socket. They get their bytes when the router reads them. */
    struct asked *first, *last;
    uint64_t asked_us, next_us; /* A light client. next_us is BASE_NEVER while it waits. */
};

struct sim_load {
    struct sender writers[OVERLOAD_WRITERS_MAX], lights[SIM_ROUTERS_MAX][LOAD_WRITER];
    struct sender *by_connection[SIM_ROUTERS_MAX][SIM_CONNECTIONS_MAX];
    struct writes writes;
    struct load_counts counts;
    uint32_t under_way; /* Writes, with those in sockets. */
    uint32_t library_calls;
    uint64_t due; /* Millionths of a write that the offered rate has left over. */
};

static void sender_connect(struct sim *sim, struct sender *sender)
{
    static const struct router_peer peer = {"127.0.0.1:1026", "127.0.0.1:7379"};
    uint32_t index = sender->router->index;
    sim_router_on_event(sim, sender->router);
    if (router_connection_opened(sender->router->whole, &peer, &sender->connection) != TORC_OK)
        sim_fail(sim, "setup", "router %u has no place for a client", index + 1);
    sim->load->by_connection[index][sender->connection] = sender;
    sender->is_open = true;
}

static void sender_open(struct sim *sim, struct sender *sender, enum load_role role, uint32_t index)
{
    *sender = (struct sender){.role = role, .router = &sim->routers[index]};
    if (sender->router->is_whole)
        sender_connect(sim, sender);
}

void load_begin(struct sim *sim)
{
    sim->load = base_alloc_zero(sim->allocator, sizeof(*sim->load));
    for (uint32_t i = 0; i < sim->options.overload.writers; i++)
        sender_open(sim, &sim->load->writers[i], LOAD_WRITER, i % sim->options.routers);
    for (uint32_t i = 0; i < sim->options.routers; i++) {
        for (enum load_role role = 0; role < LOAD_WRITER; role++)
            sender_open(sim, &sim->load->lights[i][role], role, i);
    }
}

void load_free(struct sim *sim)
{
    if (sim->load == NULL)
        return;
    writes_fini(sim, &sim->load->writes);
    base_free(sim->allocator, sim->load, sizeof(*sim->load));
}

/* ---- Commands ---- */

struct command {
    enum overload_command kind;
    uint16_t op_count;
    struct wire_op ops[2];
    char names[2][WRITES_KEY_SIZE];
};

static struct asked *command_choose(struct sim *sim, struct sender *sender, struct command *command)
{
    struct writes *writes = &sim->load->writes;
    struct asked *asked = base_alloc(sim->allocator, sizeof(*asked));
    *asked = (struct asked){.sender = sender};
    *command = (struct command){.op_count = 1};
    sender->unread--;
    if (sender->role != LOAD_WRITER) {
        snprintf(command->names[0], WRITES_KEY_SIZE, JOBS_KEY_PREFIX "light%d-%u",
                 (int)sender->role, (unsigned)sim_draw(sim, 1, LIGHT_KEYS));
        command->ops[0].type = sender->role == LOAD_READER ? WIRE_OP_GET : WIRE_OP_DELETE;
        command->ops[0].key = base_bytes_text(command->names[0]);
        return asked;
    }
    command->kind = sim->options.overload.command;
    if (command->kind == OVERLOAD_MIXED)
        command->kind = (enum overload_command)sim_draw(sim, OVERLOAD_SET, OVERLOAD_MULTI);
    command->op_count = command->kind == OVERLOAD_MULTI ? 2 : 1;
    asked->pair = writes_begin(sim, writes, command->op_count);
    for (uint32_t i = 0; i < command->op_count; i++)
        command->ops[i] = (struct wire_op){.type = WIRE_OP_PUT,
                                           .key = writes_key(asked->pair, i, command->names[i]),
                                           .value = writes_value(sim, &writes->pairs[asked->pair])};
    return asked;
}

static void word_write(struct resp_out *out, const char *word, size_t arg_count)
{
    resp_command(out, 1 + arg_count);
    resp_arg_text(out, word);
}

/* Returns the number of replies. */
static uint32_t command_write(const struct command *command, struct resp_out *out)
{
    if (command->kind == OVERLOAD_MULTI)
        word_write(out, "MULTI", 0);
    for (const struct wire_op *op = command->ops; op < command->ops + command->op_count; op++) {
        if (command->kind == OVERLOAD_SCRIPT) {
            word_write(out, "EVAL", 4);
            resp_arg_text(
                out, "redis.call('exists', KEYS[1]) return redis.call('set', KEYS[1], ARGV[1])");
            resp_arg_number(out, 1);
        } else if (op->type == WIRE_OP_PUT) {
            word_write(out, "SET", 2);
        } else {
            word_write(out, op->type == WIRE_OP_GET ? "GET" : "DEL", 1);
        }
        resp_arg(out, op->key);
        if (op->type == WIRE_OP_PUT)
            resp_arg(out, op->value);
    }
    if (command->kind != OVERLOAD_MULTI)
        return 1;
    word_write(out, "EXEC", 0);
    return command->op_count + 2u;
}

static void socket_read(struct sim *sim, struct sender *sender)
{
    struct base_builder bytes = base_builder_empty(sim->allocator);
    size_t size_max = connections_read_max(sim, sender->router, sender->connection);
    for (uint32_t i = 0; i < READ_WRITES_MAX && sender->unread > 0; i++) {
        if (bytes.size >= size_max) { /* A read here ends only between two commands. */
            sim->coverage->reads_limited++;
            break;
        }
        struct command command;
        struct resp_out out;
        struct asked *asked = command_choose(sim, sender, &command);
        out.size = 0;
        asked->replies_left = command_write(&command, &out);
        base_builder_append(&bytes, base_bytes_of(out.bytes, out.size));
        *(sender->first == NULL ? &sender->first : &sender->last->next) = asked;
        sender->last = asked;
    }
    if (bytes.size == 0)
        return;
    sim_router_on_event(sim, sender->router);
    router_connection_bytes(sender->router->whole, sender->connection, base_builder_bytes(&bytes));
    base_builder_fini(&bytes);
}

static void library_call(struct sim *sim, struct sender *sender)
{
    uint8_t ops[2 * OVERLOAD_VALUE_SIZE_MAX];
    struct command command;
    struct asked *asked = command_choose(sim, sender, &command);
    size_t size = 0;
    for (uint32_t i = 0; i < command.op_count; i++)
        size += wire_op_write(ops + size, sizeof(ops) - size, &command.ops[i]);
    struct libtorc_call *call = libtorc_call_new(base_bytes_of(ops, size), command.op_count);
    call->deadline_us = sim->now_us + sim->options.request_timeout_ms * UINT64_C(1000);
    call->waiter = asked;
    sim->load->library_calls++;
    sim_router_add_call(sim, sender->router, call);
}

static void deliver(struct sim *sim, struct sender *sender)
{
    if (sim->now_us < sender->router->busy_until_us)
        return;
    if (sender->router->is_whole && !sender->is_open && sender->router->stop == SIM_ROUTER_SERVES)
        sender_connect(sim, sender);
    if (sender->is_open && sender->unread > 0 && !sender->is_paused)
        socket_read(sim, sender);
    while (!sender->router->is_whole && sender->unread > 0 &&
           (sender->role != LOAD_WRITER || sim->load->library_calls < LIBRARY_CALLS_MAX))
        library_call(sim, sender);
}

static void light_step(struct sim *sim, struct sender *light)
{
    uint64_t *longest_us = &sim->load->counts.longest_us[light->role];
    if (sim->now_us >= light->next_us) {
        light->asked_us = sim->now_us;
        light->next_us = BASE_NEVER;
        light->unread++;
    }
    if (light->next_us == BASE_NEVER && sim->now_us - light->asked_us > *longest_us)
        *longest_us = sim->now_us - light->asked_us;
    deliver(sim, light);
}

void load_step(struct sim *sim, struct load_offer offer)
{
    struct sim_load *load = sim->load;
    uint32_t count = sim->options.overload.writers;
    load->due += offer.rate * LOAD_STEP_US;
    if (offer.under_way > load->under_way)
        load->due = (uint64_t)(offer.under_way - load->under_way) * SECOND_US;
    for (; load->due >= SECOND_US; load->due -= SECOND_US) {
        struct sender *writer = &load->writers[sim_draw(sim, 0, count - 1)];
        bool has_room = writer->unread < SOCKET_WRITES_MAX;
        writer->unread += has_room;
        load->under_way += has_room;
    }
    for (struct sender *writer = load->writers; writer < load->writers + count; writer++) {
        if (offer.rate == 0 && offer.under_way == 0) {
            load->under_way -= writer->unread;
            writer->unread = 0;
        }
        deliver(sim, writer);
    }
    for (uint32_t i = 0; i < sim->options.routers; i++) {
        for (enum load_role role = 0; role < LOAD_WRITER; role++)
            light_step(sim, &load->lights[i][role]);
    }
}

/* ---- Outcomes ---- */

static void asked_end(struct sim *sim, struct asked *asked, enum router_outcome_type outcome)
{
    struct sim_load *load = sim->load;
    struct sender *sender = asked->sender;
    sim_note(sim, (uint64_t)asked->pair << 8 | outcome);
    if (sender->role == LOAD_WRITER) {
        writes_end(&load->writes, asked->pair, outcome);
        load->under_way--;
        load->counts.acknowledged += outcome == ROUTER_ANSWERED;
        load->counts.nothing_done += outcome == ROUTER_NOTHING_DONE;
        load->counts.unknown += outcome == ROUTER_UNKNOWN;
    } else if (outcome == ROUTER_ANSWERED) {
        sender->next_us = sim->now_us + sim_draw(sim, 1, 2 * (uint64_t)LIGHT_PAUSE_US);
    } else {
        sender->unread++; /* A quick refusal is no service: the client's wait goes on. */
    }
    base_free(sim->allocator, asked, sizeof(*asked));
}

static enum router_outcome_type outcome_of(const struct sim *sim, const struct resp_reply *reply)
{
    if (reply->type != '-')
        return ROUTER_ANSWERED;
    if (resp_begins(reply->bytes, "UNKNOWN "))
        return ROUTER_UNKNOWN;
    bool is_full = sim_has(sim, SIM_FAULT_full) && resp_begins(reply->bytes, "MISCONF ");
    if (!resp_begins(reply->bytes, "TIMEOUT ") && !is_full)
        sim_fail(sim, "resp", "a client under overload gets '-%.*s'", (int)reply->bytes.size,
                 (const char *)reply->bytes.data);
    return ROUTER_NOTHING_DONE;
}

bool load_act(struct sim *sim, struct sim_router *router, const struct router_action *action)
{
    struct sender *sender = sim->load->by_connection[router->index][action->connection];
    if (action->type == ROUTER_CLOSE)
        sim_fail(sim, "resp", "router %u closes a client that reads all replies: %.*s",
                 router->index + 1, (int)action->bytes.size, (const char *)action->bytes.data);
    if (action->type != ROUTER_WRITE) {
        sender->is_paused = action->type == ROUTER_PAUSE;
        return false;
    }
    for (struct base_bytes rest = action->bytes; rest.size > 0;) {
        struct asked *asked = sender->first;
        struct resp_reply reply;
        size_t size;
        if (asked == NULL || resp_read(rest, &reply, &size) != RESP_WHOLE)
            sim_fail(sim, "resp", "a client under overload gets bytes that answer no command");
        rest = base_bytes_of(rest.data + size, rest.size - size);
        if (--asked->replies_left > 0)
            continue;
        sender->first = asked->next;
        asked_end(sim, asked, outcome_of(sim, &reply));
    }
    return router_connection_written(router->whole, action->connection);
}

bool load_hear(struct sim *sim, const struct libtorc_call *call)
{
    if (call->waiter == NULL)
        return false;
    bool is_unknown = torc_reply_outcome(call->reply) == TORC_OUTCOME_UNKNOWN;
    sim->load->library_calls--;
    asked_end(sim, call->waiter,
              torc_reply_count(call->reply) > 0 ? ROUTER_ANSWERED
              : is_unknown                      ? ROUTER_UNKNOWN
                                                : ROUTER_NOTHING_DONE);
    return true;
}

void load_abandon(struct sim *sim, const struct libtorc_call *call)
{
    if (call->waiter == NULL)
        return;
    sim->load->library_calls--;
    asked_end(sim, call->waiter, ROUTER_UNKNOWN);
}

void load_close(struct sim *sim, const struct sim_router *router, enum router_outcome_type outcome)
{
    for (uint32_t i = 0; sim->load != NULL && i < SIM_CONNECTIONS_MAX; i++) {
        struct sender *sender = sim->load->by_connection[router->index][i];
        if (sender == NULL)
            continue;
        sim->load->by_connection[router->index][i] = NULL;
        sender->is_open = sender->is_paused = false;
        while (sender->first != NULL) {
            struct asked *asked = sender->first;
            sender->first = asked->next;
            asked_end(sim, asked, outcome);
        }
    }
}

struct load_counts load_take_counts(struct sim *sim)
{
    struct load_counts counts = sim->load->counts;
    sim->load->counts = (struct load_counts){0};
    return counts;
}

uint32_t load_writes_under_way(const struct sim *sim)
{
    return sim->load->under_way;
}

void load_check(const struct sim *sim)
{
    TORC_ASSERT(sim->load->under_way == 0);
    writes_check(sim, &sim->load->writes);
}
