/*
 * router/command/local/client -- CLIENT: lists, names, closes and pauses connections. If a command
 * names clients of other routers, those do their part first (client_ids.h).
 */
#include "lib/base/number.h"
#include "lib/base/word.h"
#include "lib/wire/replies.h"
#include "router/command/handlers.h"
#include "router/command/local/client_filter.h"
#include "router/command/local/client_ids.h"
#include "router/command/local/local.h"
#include "router/resp/reply.h"

enum { NAME_SIZE_MAX = 64 * 1024 };

/* Other bytes would break the lines of CLIENT LIST. */
static bool is_listable(uint8_t byte)
{
    return byte >= '!' && byte <= '~';
}

bool router_client_set_name(struct router_local *local, struct base_bytes name)
{
    if (name.size > NAME_SIZE_MAX) {
        router_local_fail(local, "ERR Client names cannot be longer than 65536 bytes.");
        return false;
    }
    for (size_t i = 0; i < name.size; i++) {
        if (!is_listable(name.data[i])) {
            router_local_fail(
                local, "ERR Client names cannot contain spaces, newlines or special characters.");
            return false;
        }
    }
    base_builder_clear(&local->connection->name);
    base_builder_append(&local->connection->name, name);
    return true;
}

void router_local_client_getname(struct router_local *local)
{
    struct router_connection *connection = local->connection;
    if (connection->name.size == 0)
        router_reply_null(local->out, connection->protocol);
    else
        router_reply_bulk(local->out, base_builder_bytes(&connection->name));
}

void router_local_client_setname(struct router_local *local)
{
    if (router_client_set_name(local, local->args[2]))
        router_local_ok(local);
}

void router_local_client_id(struct router_local *local)
{
    router_reply_integer(local->out, (int64_t)local->connection->id);
}

/* Redis refuses a text that CLIENT LIST cannot show. Released routers take any text, so it is changed to fit. */
void router_local_client_setinfo(struct router_local *local)
{
    bool is_name = base_word_is(local->args[2], "lib-name");
    if (!is_name && !base_word_is(local->args[2], "lib-ver")) {
        router_local_fail_word(local, "ERR Unrecognized option '", local->args[2], "'");
        return;
    }
    struct base_builder *field =
        is_name ? &local->connection->lib_name : &local->connection->lib_version;
    struct base_bytes text = local->args[3];
    base_builder_clear(field);
    for (size_t i = 0; i < text.size && i < NAME_SIZE_MAX; i++)
        *base_builder_grow(field, 1) = is_listable(text.data[i]) ? text.data[i] : '_';
    router_local_ok(local);
}

/* Unknown capabilities are no error, so that a client can send the same words to any version. */
void router_local_client_capa(struct router_local *local)
{
    for (size_t i = 2; i < local->arg_count; i++)
        local->connection->takes_redirects |= base_word_is(local->args[i], "redirect");
    router_local_ok(local);
}

/* ---- Clients of other routers ---- */

/* False: the error was replied. */
static bool ids_are_known(struct router_local *local)
{
    const char *objection = router_client_ids_objection(local->router, local->connection,
                                                        local->args, local->arg_count);
    if (objection != NULL)
        router_local_fail(local, objection);
    return objection == NULL;
}

static int64_t remote_count(const struct router_local *local)
{
    const struct router_question *question = router_question_of(local->connection);
    return question != NULL ? (int64_t)question->count : 0;
}

/* ---- LIST, INFO ---- */

/* Walks over the result of router_filters_choose, from *cursor = 0 on. NULL: the end. */
static struct router_connection *chosen_next(const struct base_builder *chosen, size_t *cursor)
{
    void *connection = NULL;
    if (*cursor < chosen->size)
        memcpy(&connection, chosen->data + *cursor, sizeof(connection));
    *cursor += sizeof(connection);
    return connection;
}

/* Whether the reply is already so long that the client will be closed instead of getting it. */
static bool is_too_long(const struct router *router, const struct base_builder *text)
{
    return text->size > router->config.client_output_max;
}

/* Describes the clients with the ids from args[3] on. False: the error was replied. */
static bool list_ids(struct router_local *local, struct base_builder *text)
{
    for (size_t i = 3; i < local->arg_count && !is_too_long(local->router, text); i++) {
        int64_t id;
        if (!base_number_read(local->args[i], &id)) {
            router_local_fail(local, "ERR Invalid client ID");
            return false;
        }
        const struct router_connection *connection =
            router_connection_find(local->router, (uint64_t)id);
        if (connection != NULL)
            router_client_describe(local->router, connection, text);
    }
    return true;
}

/* Whether the words have Redis's form with ID, which keeps their order and has its own errors. */
static bool has_only_ids(const struct router_local *local)
{
    for (size_t i = 4; i < local->arg_count; i++) {
        if (router_filters_have(local->args[i]))
            return false;
    }
    return local->arg_count > 3 && base_word_is(local->args[2], "id");
}

/* Describes the clients that pass the filters. False: the error was replied. */
static bool list_filtered(struct router_local *local, struct base_builder *text)
{
    struct router_filters filters = router_filters_empty(local->router);
    bool is_read = router_filters_read(local, &filters);
    if (is_read) {
        struct base_builder chosen = router_filters_choose(local, &filters);
        const struct router_connection *at;
        text->size = 0; /* It is the router's scratch buffer, which the filters have used. */
        for (size_t cursor = 0;
             !is_too_long(local->router, text) && (at = chosen_next(&chosen, &cursor)) != NULL;)
            router_client_describe(local->router, at, text);
        base_builder_fini(&chosen);
    }
    router_filters_fini(&filters);
    return is_read;
}

void router_local_client_list(struct router_local *local)
{
    struct router *router = local->router;
    const struct router_question *question = router_question_of(local->connection);
    router->scratch.size = 0;
    if (ids_are_known(local) &&
        (has_only_ids(local) ? list_ids : list_filtered)(local, &router->scratch)) {
        if (question != NULL)
            base_builder_append(&router->scratch, base_builder_bytes(&question->lines));
        router_reply_verbatim(local->out, local->connection->protocol,
                              base_builder_bytes(&router->scratch));
    }
    base_builder_clear(&router->scratch);
}

void router_local_client_info(struct router_local *local)
{
    struct base_builder *text = &local->router->scratch;
    text->size = 0;
    router_client_describe(local->router, local->connection, text);
    router_reply_verbatim(local->out, local->connection->protocol, base_builder_bytes(text));
}

/* ---- KILL ---- */

/* Closes the connections that pass, and returns their number. The connection that sent the command
 * closes after its reply. */
static uint32_t kill_chosen(struct router_local *local, const struct router_filters *filters)
{
    struct base_builder chosen = router_filters_choose(local, filters);
    struct router_connection *at;
    uint32_t count = 0;
    for (size_t cursor = 0; (at = chosen_next(&chosen, &cursor)) != NULL;) {
        if (at->state >= ROUTER_CONNECTION_KILLED)
            continue;
        at->state = at == local->connection ? ROUTER_CONNECTION_CLOSING : ROUTER_CONNECTION_KILLED;
        router_connection_touch(local->router, at);
        count++;
    }
    base_builder_fini(&chosen);
    return count;
}

void router_local_client_kill(struct router_local *local)
{
    struct router_filters filters = router_filters_empty(local->router);
    if (local->arg_count > 3) {
        filters.skips_self = true;
        if (router_filters_read(local, &filters) && ids_are_known(local))
            router_reply_integer(local->out, kill_chosen(local, &filters) + remote_count(local));
    } else {
        filters.given[0][ROUTER_FILTER_ADDR].word = &local->args[2];
        if (kill_chosen(local, &filters) > 0)
            router_local_ok(local);
        else
            router_local_fail(local, WIRE_REPLY(NO_SUCH_CLIENT));
    }
    router_filters_fini(&filters);
}

/* ---- PAUSE ---- */

void router_local_client_pause(struct router_local *local)
{
    struct router *router = local->router;
    enum router_pause pause = ROUTER_PAUSE_EVERYTHING;
    uint64_t timeout_ms;
    if (local->arg_count > 4) {
        router_local_fail_subcommand(local, "CLIENT");
        return;
    }
    if (local->arg_count == 4) {
        if (base_word_is(local->args[3], "write")) {
            pause = ROUTER_PAUSE_WRITES;
        } else if (!base_word_is(local->args[3], "all")) {
            router_local_fail(local, "ERR CLIENT PAUSE mode must be WRITE or ALL");
            return;
        }
    }
    if (!router_local_timeout(local, local->args[2], &timeout_ms))
        return;
    bool for_ever = timeout_ms > (BASE_NEVER - router->now_us) / 1000;
    router_pause(router, pause, for_ever ? BASE_NEVER : router->now_us + timeout_ms * 1000);
    router_local_ok(local);
}

void router_local_client_unpause(struct router_local *local)
{
    router_pause_end(local->router);
    router_local_ok(local);
}

/* ---- REPLY ---- */

/* Applies the mode first, since that also decides whether this command has a reply. */
void router_local_client_reply(struct router_local *local)
{
    struct router_connection *connection = local->connection;
    struct base_bytes mode = local->args[2];
    bool on = base_word_is(mode, "on"), off = base_word_is(mode, "off");
    bool skip = base_word_is(mode, "skip");
    if (on) {
        connection->replies_off = false;
        connection->replies_skipped = 0;
    } else if (off) {
        connection->replies_off = true;
    } else if (skip && !connection->replies_off) {
        connection->replies_skipped = 2; /* This one and the next. */
    }
    router_local_begin_reply(local);
    if (on)
        router_local_ok(local);
    else if (!off && !skip)
        router_local_fail(local, "ERR syntax error");
}

/* ---- Other subcommands ---- */

static void switch_set(struct router_local *local, bool *setting)
{
    bool on = base_word_is(local->args[2], "on");
    if (!on && !base_word_is(local->args[2], "off")) {
        router_local_fail(local, "ERR syntax error");
        return;
    }
    *setting = on;
    router_local_ok(local);
}

void router_local_client_no_evict(struct router_local *local)
{
    switch_set(local, &local->connection->no_evict);
}

void router_local_client_no_touch(struct router_local *local)
{
    switch_set(local, &local->connection->no_touch);
}

/* Returns true if the client was blocked. Its reply follows in this turn, or when its try has ended. */
static bool release(struct router *router, int64_t id, bool with_error)
{
    struct router_connection *at = router_connection_find(router, (uint64_t)id);
    if (at == NULL || at->blocking != ROUTER_BLOCKED || router_has_left(at))
        return false;
    router_blocking_set(router, at, with_error ? ROUTER_RELEASED_WITH_ERROR : ROUTER_RELEASED);
    router_connection_touch(router, at);
    return true;
}

/* False: the error was replied. */
static bool unblock_read(struct router_local *local, int64_t *ret_id, bool *ret_with_error)
{
    *ret_with_error = local->arg_count == 4 && base_word_is(local->args[3], "error");
    if (local->arg_count > 4)
        router_local_fail_subcommand(local, "CLIENT");
    else if (local->arg_count == 4 && !base_word_is(local->args[3], "timeout") && !*ret_with_error)
        router_local_fail(local, "ERR CLIENT UNBLOCK reason should be TIMEOUT or ERROR");
    else if (!base_number_read(local->args[2], ret_id))
        router_local_fail(local, "ERR value is not an integer or out of range");
    else
        return true;
    return false;
}

void router_local_client_unblock(struct router_local *local)
{
    int64_t id;
    bool with_error;
    if (unblock_read(local, &id, &with_error) && ids_are_known(local))
        router_reply_integer(local->out,
                             release(local->router, id, with_error) + remote_count(local));
}

/* ---- Commands of other routers ---- */

/* The other router finds the same errors in the words, and replies them. */
static uint64_t run_remote(struct router_local *local, struct base_builder *lines)
{
    struct router_filters filters = router_filters_empty(local->router);
    uint64_t count = 0;
    int64_t id;
    bool with_error;
    if (base_word_is(local->args[1], "unblock"))
        count = unblock_read(local, &id, &with_error) && release(local->router, id, with_error);
    else if (base_word_is(local->args[1], "list"))
        (void)list_filtered(local, lines);
    else if (router_filters_read(local, &filters) &&
             filters.given[0][ROUTER_FILTER_ID].word != NULL)
        count = kill_chosen(local, &filters);
    router_filters_fini(&filters);
    return count;
}

uint64_t router_client_run_remote(struct router *router, struct base_bytes words,
                                  struct base_builder *lines)
{
    struct base_builder reply = base_builder_empty(router->allocator), memory = reply;
    struct router_local local = {.router = router, .out = &reply};
    local.args = router_remote_args(words, &memory, &local.arg_count);
    uint64_t count = local.arg_count >= 3 ? run_remote(&local, lines) : 0;
    base_builder_fini(&memory);
    base_builder_fini(&reply);
    return count;
}
