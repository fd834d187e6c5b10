/*
 * router/command/local/client -- CLIENT: lists, names, closes and pauses the connections of this
 * router.
 */
#include "base/assert.h"
#include "base/number.h"
#include "base/word.h"
#include "router/command/handlers.h"
#include "router/command/local/local.h"
#include "router/command/users/users.h"
#include "router/resp/reply.h"

enum { NAME_SIZE_MAX = 64 * 1024 };

bool router_client_set_name(struct router_local *local, struct base_bytes name)
{
    if (name.size > NAME_SIZE_MAX) {
        router_local_fail(local, "ERR Client names cannot be longer than 65536 bytes.");
        return false;
    }
    for (size_t i = 0; i < name.size; i++) {
        if (name.data[i] < '!' || name.data[i] > '~') {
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

/* Accepts the name and version of a client's library, and ignores them. */
void router_local_client_setinfo(struct router_local *local)
{
    if (base_word_is(local->args[2], "lib-name") || base_word_is(local->args[2], "lib-ver"))
        router_local_ok(local);
    else
        router_local_fail_word(local, "ERR Unrecognized option '", local->args[2], "'");
}

/* The types of clients in Redis. A router has no masters and replicas among its clients. */
enum client_type { TYPE_ANY, TYPE_NORMAL, TYPE_PUBSUB, TYPE_OTHER };

static bool has_type(const struct router_connection *connection, enum client_type type)
{
    bool subscribes = router_subscriber_count(&connection->subscriber) > 0;
    return type == TYPE_ANY || type == (subscribes ? TYPE_PUBSUB : TYPE_NORMAL);
}

static bool read_type(struct router_local *local, struct base_bytes word,
                      enum client_type *ret_type)
{
    bool normal = base_word_is(word, "normal"), pubsub = base_word_is(word, "pubsub");
    if (!normal && !base_word_is(word, "slave") && !base_word_is(word, "replica") && !pubsub &&
        !base_word_is(word, "master")) {
        router_local_fail_word(local, "ERR Unknown client type '", word, "'");
        return false;
    }
    *ret_type = normal ? TYPE_NORMAL : pubsub ? TYPE_PUBSUB : TYPE_OTHER;
    return true;
}

/* ---- LIST, INFO ---- */

/* The connections that are not closed, by rising id. The caller frees the list, which has
 * router->connection_count entries. */
static struct router_connection **connections_sorted(const struct router *router)
{
    struct router_connection **list =
        base_alloc(router->allocator, router->connection_count * sizeof(*list));
    uint32_t left = router->connection_count;
    for (struct router_connection *at = router->connections; at != NULL; at = at->next) {
        if (!router_is_closed(at))
            list[--left] = at; /* router->connections begins with the newest. */
    }
    TORC_ASSERT(left == 0);
    return list;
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

/* Describes the clients that the words ask for. False: the error was replied. */
static bool list_text(struct router_local *local, struct base_builder *text)
{
    const struct router *router = local->router;
    enum client_type type = TYPE_ANY;
    if (local->arg_count > 3 && base_word_is(local->args[2], "id"))
        return list_ids(local, text);
    if (local->arg_count == 4 && base_word_is(local->args[2], "type")) {
        if (!read_type(local, local->args[3], &type))
            return false;
    } else if (local->arg_count != 2) {
        router_local_fail(local, "ERR syntax error");
        return false;
    }
    struct router_connection **list = connections_sorted(router);
    for (uint32_t i = 0; i < router->connection_count; i++) {
        if (is_too_long(router, text))
            break;
        if (has_type(list[i], type))
            router_client_describe(router, list[i], text);
    }
    base_free(router->allocator, list, router->connection_count * sizeof(*list));
    return true;
}

void router_local_client_list(struct router_local *local)
{
    struct router *router = local->router;
    router->scratch.size = 0;
    if (list_text(local, &router->scratch))
        router_reply_verbatim(local->out, local->connection->protocol,
                              base_builder_bytes(&router->scratch));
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

/* Conditions of CLIENT KILL. It closes the connections that fit all of them. */
struct kill_filter {
    int64_t id;                                      /* 0: any. */
    const struct base_bytes *address, *local, *user; /* NULL: any. */
    enum client_type type;
    bool skips_self;
};

/* Reads an option and its value. False: the error was replied. */
static bool kill_option(struct router_local *local, const struct base_bytes *words,
                        struct kill_filter *filter)
{
    if (base_word_is(words[0], "id")) {
        bool fits = base_number_read(words[1], &filter->id) && filter->id > 0;
        if (!fits)
            router_local_fail(local, "ERR client-id should be greater than 0");
        return fits;
    }
    if (base_word_is(words[0], "type")) {
        return read_type(local, words[1], &filter->type);
    }
    if (base_word_is(words[0], "user")) {
        bool known = router_users_find(local->router, words[1]) != NULL;
        filter->user = &words[1];
        if (!known)
            router_local_fail_word(local, "ERR No such user '", words[1], "'");
        return known;
    }
    if (base_word_is(words[0], "skipme") &&
        (base_word_is(words[1], "yes") || base_word_is(words[1], "no"))) {
        filter->skips_self = base_word_is(words[1], "yes");
    } else if (base_word_is(words[0], "addr")) {
        filter->address = &words[1];
    } else if (base_word_is(words[0], "laddr")) {
        filter->local = &words[1];
    } else {
        router_local_fail(local, "ERR syntax error");
        return false;
    }
    return true;
}

static bool kill_options(struct router_local *local, struct kill_filter *filter)
{
    for (size_t i = 2; i < local->arg_count; i += 2) {
        if (i + 1 == local->arg_count) {
            router_local_fail(local, "ERR syntax error");
            return false;
        }
        if (!kill_option(local, local->args + i, filter))
            return false;
    }
    return true;
}

static bool filter_fits(const struct kill_filter *filter,
                        const struct router_connection *connection)
{
    return connection->state < ROUTER_CONNECTION_KILLED && has_type(connection, filter->type) &&
           (filter->user == NULL ||
            base_bytes_equal(*filter->user, router_user_name(connection))) &&
           (filter->address == NULL ||
            base_bytes_equal(*filter->address, base_bytes_text(connection->address))) &&
           (filter->local == NULL ||
            base_bytes_equal(*filter->local, base_bytes_text(connection->local)));
}

/* Closes the matching connections, and returns their number. The connection that sent the command
 * closes after its reply. */
static uint32_t kill_matching(struct router_local *local, const struct kill_filter *filter)
{
    struct router_connection *at = filter->id != 0
                                       ? router_connection_find(local->router, (uint64_t)filter->id)
                                       : local->router->connections;
    uint32_t count = 0;
    for (; at != NULL; at = filter->id != 0 ? NULL : at->next) {
        bool self = at == local->connection;
        if (!filter_fits(filter, at) || (self && filter->skips_self))
            continue;
        at->state = self ? ROUTER_CONNECTION_CLOSING : ROUTER_CONNECTION_KILLED;
        router_connection_touch(local->router, at);
        count++;
    }
    return count;
}

void router_local_client_kill(struct router_local *local)
{
    struct kill_filter filter = {.type = TYPE_ANY, .skips_self = true};
    if (local->arg_count > 3) {
        if (kill_options(local, &filter))
            router_reply_integer(local->out, kill_matching(local, &filter));
        return;
    }
    filter.address = &local->args[2];
    filter.skips_self = false;
    if (kill_matching(local, &filter) > 0)
        router_local_ok(local);
    else
        router_local_fail(local, "ERR No such client");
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

void router_local_client_no_evict(struct router_local *local)
{
    bool on = base_word_is(local->args[2], "on");
    if (!on && !base_word_is(local->args[2], "off")) {
        router_local_fail(local, "ERR syntax error");
        return;
    }
    local->connection->no_evict = on;
    router_local_ok(local);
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

void router_local_client_unblock(struct router_local *local)
{
    int64_t id;
    if (local->arg_count > 4)
        router_local_fail_subcommand(local, "CLIENT");
    else if (local->arg_count == 4 && !base_word_is(local->args[3], "timeout") &&
             !base_word_is(local->args[3], "error"))
        router_local_fail(local, "ERR CLIENT UNBLOCK reason should be TIMEOUT or ERROR");
    else if (!base_number_read(local->args[2], &id))
        router_local_fail(local, "ERR value is not an integer or out of range");
    else
        router_reply_integer(
            local->out, release(local->router, id,
                                local->arg_count == 4 && base_word_is(local->args[3], "error")));
}
