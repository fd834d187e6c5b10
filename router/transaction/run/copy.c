/*
 * router/transaction/run/copy -- RENAME, RENAMENX, COPY and MOVE give the value and the expiry of
 * one key to another.
 */
#include "lib/base/word.h"
#include "lib/collection/fields.h"
#include "lib/wire/replies.h"
#include "ring/token.h"
#include "router/command/handlers.h"
#include "router/resp/reply.h"
#include "router/transaction/state/batch.h"
#include "router/transaction/state/pages.h"
#include "router/transaction/run/collections.h"

struct copy {
    uint8_t database; /* The destination. */
    struct base_bytes name;
    bool replaces, removes_source;
    bool renames; /* An absent source is an error, and the same key is none. */
};

/* Returns whether it has copied. */
static bool copy_rows(struct router_batch *batch, struct router_row *from, struct router_row *to,
                      const struct copy *copy)
{
    const struct wire_op put = {
        .type = WIRE_OP_PUT,
        .condition = copy->replaces ? WIRE_IF_ALWAYS : WIRE_IF_ABSENT,
        .value = copy->removes_source ? base_bytes_of(NULL, 0) : from->now.value,
    };
    if (router_batch_run(batch, to, put)->kind != WIRE_RESULT_OK)
        return false;
    /* The target's clock may be later, and by that one the key would vanish within its transaction. */
    to->now.expiry_ms = from->now.expiry_ms;
    if (copy->removes_source)
        router_workspace_move(from, to);
    return true;
}

/* The pages of a collection lie in the vnode of its key. One that has begun in this batch has no stored pages. */
static bool pages_may_stay(const struct router_batch *batch, const struct router_row *from,
                           const struct router_row *to)
{
    const struct router_map *map = router_courier_map(batch->router->courier);
    if (map == NULL || map->feature_level < CLUSTER_LEVEL_SAFE ||
        (from->pages != NULL && from->pages->replaces))
        return false;
    unsigned bits = map->ring->vnode_bits;
    return ring_vnode(ring_token(from->key, bits), bits) ==
           ring_vnode(ring_token(to->key, bits), bits);
}

/* False: the batch waits, or an error was written. */
static bool collection_copy_run(const struct router_execution *execution, struct router_row *from,
                                struct router_row *to, const struct copy *copy)
{
    const struct router_statement *statement = execution->statement;
    if (copy->removes_source && pages_may_stay(execution->batch, from, to)) {
        router_workspace_move_collection(from, to);
        return true;
    }
    struct router_opening opening = router_opening_begin(execution->batch);
    struct collection *source =
        router_opening_open(&opening, statement->database, statement->args[1]);
    struct collection *target = router_opening_open(&opening, copy->database, copy->name);
    collection_copy(target, source);
    if (collection_is_timed(source) && source->trouble == TORC_OK)
        collection_fields_adopt(target, source);
    if (!router_opening_end(&opening, ROUTER_KEEPS_ADDITIONS, execution->out))
        return false;
    to->now.expiry_ms = from->now.expiry_ms;
    if (copy->removes_source)
        router_workspace_erase(from);
    return true;
}

static void copy_run(const struct router_execution *execution, const struct copy *copy)
{
    const struct router_statement *statement = execution->statement;
    struct router_batch *batch = execution->batch;
    if (!copy->renames && copy->database == statement->database &&
        base_bytes_equal(copy->name, statement->args[1])) {
        router_reply_error(execution->out, "ERR source and destination objects are the same");
        return;
    }
    struct router_row *from =
        router_batch_row(batch, statement->database, statement->args[1], ROUTER_DEPTH_VALUE);
    struct router_row *to = router_batch_row(batch, copy->database, copy->name, ROUTER_DEPTH_STAT);
    if (batch->space.wanted != NULL)
        return;
    bool exists = router_batch_run(batch, from, (struct wire_op){.type = WIRE_OP_STAT})->kind !=
                  WIRE_RESULT_NIL;
    bool copied = exists && to != NULL && from != to;
    if (copied && from->now.summary == 0) {
        copied = copy_rows(batch, from, to, copy);
    } else if (copied) {
        copied = copy->replaces ||
                 router_batch_run(batch, to, (struct wire_op){.type = WIRE_OP_STAT})->kind ==
                     WIRE_RESULT_NIL;
        if (copied && !collection_copy_run(execution, from, to, copy))
            return;
    }
    if (!exists && copy->renames)
        router_reply_error(execution->out, "ERR no such key");
    else if (exists && to == NULL)
        ROUTER_REPLY_ERROR_FORMAT(execution->out, WIRE_REPLY(LARGE_KEY), copy->name.size,
                                  (unsigned)batch->limits.key_size_max);
    else if (copy->renames && copy->replaces)
        router_reply_simple(execution->out, "OK");
    else
        router_reply_integer(execution->out, copied);
}

void router_atomic_rename(const struct router_execution *execution)
{
    const struct router_statement *statement = execution->statement;
    copy_run(execution, &(struct copy){statement->database, statement->args[2], .replaces = true,
                                       .removes_source = true, .renames = true});
}

void router_atomic_renamenx(const struct router_execution *execution)
{
    const struct router_statement *statement = execution->statement;
    copy_run(execution, &(struct copy){statement->database, statement->args[2],
                                       .removes_source = true, .renames = true});
}

void router_atomic_move(const struct router_execution *execution)
{
    const struct base_bytes *args = execution->statement->args;
    struct copy copy = {.name = args[1], .removes_source = true};
    const char *error = router_database_read(execution->batch->router, args[2], &copy.database);
    if (error != NULL)
        router_reply_error(execution->out, error);
    else
        copy_run(execution, &copy);
}

void router_atomic_copy(const struct router_execution *execution)
{
    const struct router_statement *statement = execution->statement;
    struct copy copy = {.database = statement->database, .name = statement->args[2]};
    const char *error = NULL;
    for (size_t i = 3; i < statement->arg_count && error == NULL; i++) {
        if (base_word_is(statement->args[i], "REPLACE"))
            copy.replaces = true;
        else if (base_word_is(statement->args[i], "DB") && i + 1 < statement->arg_count)
            error = router_database_read(execution->batch->router, statement->args[++i],
                                         &copy.database);
        else
            error = "ERR syntax error";
    }
    if (error != NULL)
        router_reply_error(execution->out, error);
    else
        copy_run(execution, &copy);
}
