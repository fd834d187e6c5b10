/*
 * router/transaction/run/restore -- DUMP of a key that may be a collection, and RESTORE of a collection.
 */
#include "lib/wire/replies.h"
#include "router/rdb/value.h"
#include "router/command/handlers.h"
#include "router/command/key/restore.h"
#include "router/resp/reply.h"
#include "router/transaction/run/collections.h"

static void payload_reply(struct collection_pace *pace, struct base_bytes payload,
                          struct base_builder *out)
{
    base_builder_format(out, "$%zu\r\n", payload.size);
    collection_pace_append(pace, out, payload);
    base_builder_text(out, "\r\n");
}

void router_atomic_dump(const struct router_execution *execution)
{
    const struct router_statement *statement = execution->statement;
    struct router_opening opening = router_opening_begin(execution->batch);
    struct base_builder dump = base_builder_empty(opening.allocator);
    struct collection *value =
        router_opening_open(&opening, statement->database, statement->args[1]);
    bool is_long = value->head.type == BASE_TYPE_LONG_STRING;
    if (value->head.type == BASE_TYPE_STRING)
        router_dump_write(value->string, &dump);
    else if (value->head.type != BASE_TYPE_NONE && !is_long && value->trouble == TORC_OK)
        router_dump_write_collection(value, &dump);
    bool has_run = router_opening_end(&opening, ROUTER_KEEPS_NOTHING, execution->out);
    if (has_run && is_long)
        router_reply_error(execution->out, WIRE_REPLY(LONG_STRING));
    else if (has_run && dump.size == 0)
        router_reply_null(execution->out, execution->protocol);
    else if (has_run)
        payload_reply(opening.pace, base_builder_bytes(&dump), execution->out);
    execution->batch->space.copied += dump.size;
    base_builder_fini(&dump);
}

/* Returns what is wrong with the time or the payload. NULL: nothing, and `value` has the elements. */
static const char *payload_read(const struct router_execution *execution,
                                const struct router_plan *plan, struct collection *value)
{
    struct router_batch *batch = execution->batch;
    struct base_bytes payload = execution->statement->args[3];
    size_t size_max = batch->limits.request_size_max != 0 && !router_batch_may_be_long(batch)
                          ? batch->limits.request_size_max
                          : batch->router->config.transaction_size_max;
    if (plan->error != NULL)
        return plan->error;
    batch->space.copied += payload.size;
    enum router_dump_status status = router_dump_read_collection(payload, size_max, value);
    return status == ROUTER_DUMP_TOO_LARGE ? WIRE_REPLY(LARGE_PAYLOAD)
                                           : router_restore_error(status);
}

void router_atomic_restore(const struct router_execution *execution)
{
    const struct router_statement *statement = execution->statement;
    struct router_batch *batch = execution->batch;
    struct base_builder *scratch = &batch->router->scratch;
    struct router_plan plan;
    base_builder_clear(scratch);
    if (!router_plan_make(statement->command, router_plan_restore_words, statement->args,
                          statement->arg_count, &batch->limits, &plan, scratch)) {
        router_reply_error_bytes(execution->out, base_builder_bytes(scratch));
        return;
    }
    struct router_row *row =
        router_batch_row(batch, statement->database, statement->args[1], ROUTER_DEPTH_VALUE);
    struct wire_op expire = {
        .type = WIRE_OP_EXPIRE, .expiry_mode = plan.op.expiry_mode, .b = plan.op.b};
    if (row != NULL && expire.b != 0) {
        expire.key = row->key;
        router_workspace_want_for(&batch->space, &expire);
    }
    /* The fields of a hash and the producers of a stream need the clock of the key's shard, which only a read brings. */
    if (row != NULL && row->clock == 0 && statement->args[3].size > 0 &&
        (rdb_form_type(statement->args[3].data[0]) == BASE_TYPE_HASH ||
         rdb_form_type(statement->args[3].data[0]) == BASE_TYPE_STREAM))
        router_workspace_want(&batch->space, row, ROUTER_DEPTH_STAT);
    if (batch->space.wanted != NULL)
        return;

    struct router_opening opening = router_opening_begin(batch);
    struct collection *value =
        router_opening_open(&opening, statement->database, statement->args[1]);
    const char *error = value->head.type != BASE_TYPE_NONE && plan.op.condition == WIRE_IF_ABSENT
                            ? ROUTER_RESTORE_BUSY
                            : payload_read(execution, &plan, value);
    if (!router_opening_end(&opening, error != NULL ? ROUTER_KEEPS_NOTHING : ROUTER_KEEPS_ADDITIONS,
                            execution->out))
        return;
    if (error != NULL) {
        router_reply_error(execution->out, error);
        return;
    }
    if (expire.b != 0)
        (void)router_batch_run(batch, row, expire);
    router_reply_simple(execution->out, "OK");
}
