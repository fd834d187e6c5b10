#include "router/transaction/state/events.h"

#include <string.h>

#include "lib/base/search.h"
#include "lib/base/word.h"
#include "router/command/keyspace.h"

enum {
    GENERIC = WIRE_KEYSPACE_GENERIC,
    STRING = WIRE_KEYSPACE_STRING,
    LIST = WIRE_KEYSPACE_LIST,
    SET = WIRE_KEYSPACE_SET,
    HASH = WIRE_KEYSPACE_HASH,
    ZSET = WIRE_KEYSPACE_ZSET,
    STREAM = WIRE_KEYSPACE_STREAM,
};

enum traits {
    ADDS = 1,    /* It may make a key, which is the event `new`. */
    REMOVES = 2, /* It takes elements. If none is left, `del` follows its own event. */
    DELETES = 4, /* It may delete its key, and then has only the event `del`. */
    EXPIRES = 8, /* It may set an expiry, which is the event `expire`. */
    STORES = ADDS | DELETES,
};

/* Chooses the name of an event where that depends on the words. `index`: 0 for the first key, else 1. */
typedef const char *name_function(const struct router_statement *statement, size_t index);

static const char *by_side(struct base_bytes word, const char *left, const char *right)
{
    return base_word_is(word, "left") || base_word_is(word, "min") ? left : right;
}

static const char *name_of_move(const struct router_statement *statement, size_t index)
{
    return index == 0 ? by_side(statement->args[3], "lpop", "rpop")
                      : by_side(statement->args[4], "lpush", "rpush");
}

static const char *name_of_pop(const struct router_statement *statement, size_t)
{
    struct router_key_words keys =
        router_command_keys(statement->command, statement->args, statement->arg_count);
    struct base_bytes side = statement->args[keys.first + keys.count];
    return base_word_is(side, "min") || base_word_is(side, "max")
               ? by_side(side, "zpopmin", "zpopmax")
               : by_side(side, "lpop", "rpop");
}

static const char *name_of_zadd(const struct router_statement *statement, size_t)
{
    for (size_t i = 2;
         i + 2 < statement->arg_count && statement->args[i].size >= 2 &&
         statement->args[i].data[0] >= 'A' && !base_word_is(statement->args[i], "inf");
         i++) {
        if (base_word_is(statement->args[i], "incr"))
            return "zincr";
    }
    return "zadd";
}

static const char *name_of_getex(const struct router_statement *statement, size_t)
{
    return base_word_is(statement->args[statement->arg_count - 1], "persist") ? "persist"
                                                                              : "expire";
}

static const char *name_of_increx(const struct router_statement *statement, size_t)
{
    for (size_t i = 2; i < statement->arg_count; i++) {
        if (base_word_is(statement->args[i], "byfloat"))
            return "incrbyfloat";
    }
    return "incrby";
}

/* In the order of the commands' names. */
static const struct row {
    const char *command;
    uint32_t class;
    unsigned traits;
    const char *name; /* NULL: it has no event of its own, or `name_of` chooses one. */
    const char
        *second_name; /* For the key to which it moves something. NULL: there is no such key. */
    name_function *name_of;
} rows[] = {
#define EVENT(command_name, ...) {.command = (command_name), __VA_ARGS__},
#define OF(event_class, how)     .class = (event_class), .traits = (how)
#include "router/transaction/state/events.def"
#undef OF
#undef EVENT
};

/* NULL: the command has no events. */
static const struct row *row_of(const struct router_command *command)
{
    size_t count = sizeof(rows) / sizeof(rows[0]);
    size_t at = BASE_LOWER_BOUND(i, count, strcmp(rows[i].command, command->name) < 0);
    return at < count && strcmp(rows[at].command, command->name) == 0 ? &rows[at] : NULL;
}

static bool reads_keys(const struct router_command *command)
{
    return (command->flags & ROUTER_FLAG_READONLY) != 0 && command->script == ROUTER_NO_SCRIPT &&
           (command->first_key != 0 || command->keys_of != NULL);
}

bool router_events_of_expiry(const struct router *router)
{
    return router_keyspace_wants(router, WIRE_KEYSPACE_EXPIRED) &&
           router_relay_is_sequenced(router->relay);
}

bool router_events_wanted(const struct router *router, const struct router_command *command)
{
    if (!router_keyspace_wants(router, UINT32_MAX))
        return false;
    if (reads_keys(command))
        return router_keyspace_wants(router, WIRE_KEYSPACE_MISS);
    const struct row *row = row_of(command);
    return row != NULL &&
           router_keyspace_wants(
               router, row->class | ((row->traits & ADDS) != 0 ? WIRE_KEYSPACE_NEW : 0U) |
                           ((row->traits & (REMOVES | DELETES | EXPIRES)) != 0 ? GENERIC : 0U));
}

bool router_events_need_old_key(const struct router *router, const struct router_command *command)
{
    return (command->flags & ROUTER_FLAG_WRITE) != 0 &&
           router_keyspace_wants(router,
                                 WIRE_KEYSPACE_NEW | (command->computation != NULL ? GENERIC : 0U));
}

/* ---- Events ---- */

static void add(struct router_batch *batch, const struct router_row *key, uint32_t class,
                const char *name)
{
    struct base_key read = base_key_read(key->key);
    const struct wire_keyspace_event event = {class, name, read.database, read.name};
    if (name != NULL)
        wire_keyspace_append(&batch->current->messages,
                             router_courier_map(batch->router->courier)->keyspace_events, event);
}

static struct router_row *key_at(const struct router_execution *execution, size_t word)
{
    struct router_batch *batch = execution->batch;
    const struct router_statement *statement = execution->statement;
    if (statement->args[word].size > router_key_size_max(&batch->limits))
        return NULL;
    return router_workspace_find(
        &batch->space, router_key_in(batch->router, statement->database, statement->args[word]));
}

static void misses_add(const struct router_execution *execution)
{
    const struct router_statement *statement = execution->statement;
    struct router_key_words keys =
        router_command_keys(statement->command, statement->args, statement->arg_count);
    for (size_t i = 0; i < keys.count; i++) {
        const struct router_row *key = key_at(execution, router_key_word(keys, i));
        if (key != NULL && !key->now.live && (key->written || key->read != ROUTER_DEPTH_NONE))
            add(execution->batch, key, WIRE_KEYSPACE_MISS, "keymiss");
    }
}

static const char *name_at(const struct row *row, const struct router_statement *statement,
                           size_t index)
{
    return row->name_of != NULL ? row->name_of(statement, index)
           : index == 0         ? row->name
                                : row->second_name;
}

static void key_events_add(const struct router_execution *execution, const struct row *row,
                           const struct router_row *key)
{
    struct router_batch *batch = execution->batch;
    bool is_gone = key->lived && !key->now.live;
    if (!key->lived && key->now.live)
        add(batch, key, WIRE_KEYSPACE_NEW, "new");
    if (batch->has_made_consumer)
        add(batch, key, STREAM, "xgroup-createconsumer");
    if (key->now.live || (is_gone && (row->traits & REMOVES) != 0))
        add(batch, key, row->class, name_at(row, execution->statement, 0));
    if (batch->has_trimmed)
        add(batch, key, STREAM, "xtrim");
    if (key->now.live && (row->traits & EXPIRES) != 0 && batch->has_set_expiry)
        add(batch, key, GENERIC, "expire");
    if (batch->has_removed_expiry)
        add(batch, key, GENERIC, "persist");
    if (is_gone)
        add(batch, key, GENERIC, "del");
}

/* For a command with the word FIELDS. It may have made a hash and deleted it, so that no key was written. */
static void field_events_add(const struct router_execution *execution)
{
    static const char *const names[] = {"hset", "hpersist", "hexpire", "hdel"};
    struct router_batch *batch = execution->batch;
    const struct router_row *key = key_at(execution, 1);
    if (key == NULL)
        return;
    if (!key->is_noted || !key->lived)
        add(batch, key, WIRE_KEYSPACE_NEW, "new");
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++)
        add(batch, key, HASH, (batch->field_events >> i & 1) != 0 ? names[i] : NULL);
    if (!key->now.live)
        add(batch, key, GENERIC, "del");
}

/* For a command that moves something from its first key to another, which may be the same. The order is Redis's. */
static void move_events_add(const struct router_execution *execution, const struct row *row)
{
    struct router_batch *batch = execution->batch;
    const struct router_statement *statement = execution->statement;
    const struct router_row *from = key_at(execution, 1), *to = batch->space.noted;
    if (to == from && to->next_noted != NULL)
        to = to->next_noted;
    else if (to == from && row->class == SET) /* The other set has the member already. */
        to = NULL;
    bool is_new = to != NULL && to->now.live && (!to->lived || row->class == GENERIC);
    if (is_new && row->class != SET)
        add(batch, to, WIRE_KEYSPACE_NEW, "new");
    if (row->class == LIST)
        add(batch, to, LIST, name_at(row, statement, 1));
    add(batch, from, row->class, name_at(row, statement, 0));
    if ((row->traits & REMOVES) != 0 && !from->now.live)
        add(batch, from, GENERIC, "del");
    if (is_new && row->class == SET)
        add(batch, to, WIRE_KEYSPACE_NEW, "new");
    if (row->class != LIST && to != NULL)
        add(batch, to, row->class, name_at(row, statement, 1));
}

void router_events_add(const struct router_execution *execution)
{
    const struct router_command *command = execution->statement->command;
    const struct router_row *first = execution->batch->space.noted;
    const struct row *row = first != NULL ? row_of(command) : NULL;
    if (reads_keys(command) && router_keyspace_wants(execution->batch->router, WIRE_KEYSPACE_MISS))
        misses_add(execution);
    if (execution->batch->field_events != 0) {
        field_events_add(execution);
        return;
    }
    if (row == NULL || execution->batch->is_quiet)
        return;
    if (row->second_name != NULL) {
        move_events_add(execution, row);
        return;
    }
    for (const struct router_row *key = first; key != NULL; key = key->next_noted)
        key_events_add(execution, row, key);
}
