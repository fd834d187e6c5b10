#include "router/transaction/receipts/steps.h"

#include <string.h>

#include "lib/base/assert.h"
#include "lib/base/hash.h"
#include "lib/base/hlc.h"
#include "lib/base/word.h"
#include "router/resp/reply.h"
#include "router/transaction/blocking/waiters.h"
#include "router/transaction/run/execute.h"

enum { ROW_SIZE_MAX = 1 << 20 }; /* An index or a part also fits value_size_max. */

/* ---- Which commands get one ---- */

bool router_receipts_are_on(const struct router *router)
{
    return router->config.pop_receipts && router_courier_map(router->courier) != NULL;
}

/* The other blocking commands leave their elements stored. */
static enum router_origin origin_of(const struct router_statement *statement)
{
    const struct base_bytes *end = statement->args + statement->arg_count;
    switch (statement->command->collection) {
    case COLLECTION_BLPOP:
        return ROUTER_FROM_LEFT;
    case COLLECTION_BRPOP:
        return ROUTER_FROM_RIGHT;
    case COLLECTION_BLMPOP: /* COUNT and a number may follow the side. */
        return base_word_is(end[-1], "left") ||
                       (!base_word_is(end[-1], "right") && base_word_is(end[-3], "left"))
                   ? ROUTER_FROM_LEFT
                   : ROUTER_FROM_RIGHT;
    case COLLECTION_BZPOPMIN:
    case COLLECTION_BZPOPMAX:
    case COLLECTION_BZMPOP:
        return ROUTER_FROM_SORTED_SET;
    default:
        return ROUTER_NO_ORIGIN;
    }
}

/* Any index is correct. One in the shard of the first key adds no shard to the commit, and the hash keeps
 * different queues apart. */
static unsigned index_choose(const struct router *router, const struct router_claim *first_key)
{
    uint8_t key[ROUTER_RECEIPT_KEY_SIZE];
    unsigned first = (unsigned)(first_key->hash % ROUTER_RECEIPT_INDEX_COUNT);
    for (unsigned i = 0; i < ROUTER_RECEIPT_INDEX_COUNT; i++) {
        unsigned index = (first + i) % ROUTER_RECEIPT_INDEX_COUNT;
        if (router_courier_key_group(router->courier, router_receipt_index_key(key, index)) ==
            first_key->group)
            return index;
    }
    return first;
}

void router_receipt_attach(struct router *router, struct router_transaction *transaction,
                           struct router_receipt *receipt)
{
    uint8_t key[ROUTER_RECEIPT_KEY_SIZE];
    TORC_ASSERT(transaction->receipt == NULL);
    transaction->receipt = receipt;
    router_transaction_claim(router, transaction, router_receipt_index_key(key, receipt->index));
}

void router_receipt_prepare(struct router *router, struct router_transaction *transaction)
{
    TORC_ASSERT(transaction->waiter != NULL);
    if (!router_receipts_are_on(router)) {
        router_receipt_free(router->allocator, transaction->receipt);
        transaction->receipt = NULL;
    } else if (transaction->receipt == NULL && transaction->call->wants_reply &&
               origin_of(&transaction->statements.list[0]) != ROUTER_NO_ORIGIN) {
        router_receipt_attach(router, transaction,
                              router_receipt_new(router->allocator, ROUTER_RECEIPT_STORE,
                                                 index_choose(router, &transaction->claims[0]),
                                                 (struct router_receipt_entry){.id = 0}));
    }
}

/* ---- Rows ---- */

static size_t row_size_max(const struct router_batch *batch)
{
    return base_earlier(batch->limits.value_size_max, ROW_SIZE_MAX);
}

static struct router_row *index_row(struct router_batch *batch,
                                    const struct router_receipt *receipt)
{
    uint8_t key[ROUTER_RECEIPT_KEY_SIZE];
    return router_workspace_row(&batch->space, router_receipt_index_key(key, receipt->index));
}

static struct router_row *part_row(struct router_batch *batch, const struct router_receipt *receipt,
                                   uint32_t part)
{
    uint8_t key[ROUTER_RECEIPT_KEY_SIZE];
    return router_workspace_row(
        &batch->space, router_receipt_part_key(key, receipt->index, receipt->entry.id, part));
}

static bool gives_back(const struct router_receipt *receipt)
{
    return receipt->step == ROUTER_RECEIPT_RETURN || receipt->step == ROUTER_RECEIPT_RECOVER;
}

void router_receipt_want(struct router_batch *batch, const struct router_receipt *receipt)
{
    router_workspace_want(&batch->space, index_row(batch, receipt), ROUTER_DEPTH_VALUE);
    for (uint32_t i = 0;
         gives_back(receipt) && i < receipt->entry.part_count && !router_batch_overflows(batch);
         i++)
        router_workspace_want(&batch->space, part_row(batch, receipt, i), ROUTER_DEPTH_VALUE);
}

/* The commit will check the row. */
static struct base_bytes row_get(struct router_batch *batch, const struct router_row *row)
{
    return router_batch_run(batch, row, (struct wire_op){.type = WIRE_OP_GET})->bytes;
}

static void row_put(struct router_batch *batch, const struct router_row *row,
                    struct base_bytes value)
{
    (void)router_batch_run(batch, row, (struct wire_op){.type = WIRE_OP_PUT, .value = value});
}

/* Takes the receipt out of its index. If it `stays`, it goes to the end with a new stamp. */
static void index_update(struct router_batch *batch, struct router_receipt *receipt, bool stays)
{
    struct router_row *row = index_row(batch, receipt);
    struct base_bytes old = row_get(batch, row);
    struct base_builder index = base_builder_empty(batch->router->allocator);
    struct router_receipt_entry own = receipt->entry;
    for (size_t i = 0; i < router_receipt_entry_count(old); i++) {
        struct router_receipt_entry entry = router_receipt_entry_at(old, i);
        if (entry.id != own.id)
            router_receipt_entry_append(&index, entry);
    }
    own.stamp_ms = base_hlc_to_ms(row->clock) + router_row_extra(row)->fields.ahead_ms;
    if (stays)
        router_receipt_entry_append(&index, own);
    if (index.size > 0)
        row_put(batch, row, base_builder_bytes(&index));
    else
        router_workspace_erase(row);
    base_builder_fini(&index);
}

static void rows_delete(struct router_batch *batch, struct router_receipt *receipt)
{
    index_update(batch, receipt, false /* stays */);
    for (uint32_t i = 0; i < receipt->entry.part_count && !router_batch_overflows(batch); i++)
        router_workspace_erase(part_row(batch, receipt, i));
}

/* Whether the index still has the receipt as the step expects it. */
static bool is_listed(struct router_batch *batch, const struct router_receipt *receipt)
{
    struct base_bytes index = row_get(batch, index_row(batch, receipt));
    for (size_t i = 0; i < router_receipt_entry_count(index); i++) {
        struct router_receipt_entry entry = router_receipt_entry_at(index, i);
        if (entry.id == receipt->entry.id)
            return receipt->step != ROUTER_RECEIPT_RECOVER ||
                   entry.stamp_ms == receipt->entry.stamp_ms;
    }
    return false;
}

/* ---- The pop ---- */

static void rows_store(struct router_batch *batch, struct router_receipt *receipt,
                       const struct router_statement *pop)
{
    struct base_builder content = base_builder_empty(batch->router->allocator);
    router_receipt_content_write(&content, origin_of(pop), pop->database,
                                 base_builder_bytes(&receipt->bytes));
    receipt->entry =
        (struct router_receipt_entry){.id = base_prng_next(&batch->router->command_state->prng)};
    for (size_t at = 0, size; at < content.size && !router_batch_overflows(batch); at += size) {
        size = base_earlier(content.size - at, row_size_max(batch));
        row_put(batch, part_row(batch, receipt, receipt->entry.part_count++),
                base_bytes_of(content.data + at, size));
    }
    receipt->content_hash = base_hash(base_builder_bytes(&content));
    base_builder_fini(&content);
    index_update(batch, receipt, true /* stays */);
    receipt->is_stored = true;
}

static enum router_progress pop_run(const struct router_execution *execution,
                                    struct router_receipt *receipt)
{
    struct router_batch *batch = execution->batch;
    if (index_row(batch, receipt)->now.value.size + ROUTER_RECEIPT_ENTRY_SIZE >
        row_size_max(batch)) {
        if (!router_waiter_skips(batch->current->waiter, execution->out))
            router_reply_error(execution->out,
                               "TRYAGAIN too many popped elements have a receipt (pop_receipts), "
                               "and nothing was done");
        return ROUTER_DONE;
    }
    batch->reply_copy = &receipt->bytes;
    enum router_progress progress = router_execute(execution);
    batch->reply_copy = NULL;
    if (progress == ROUTER_DONE && batch->space.noted != NULL)
        rows_store(batch, receipt, execution->statement);
    return progress;
}

/* ---- The way back ---- */

static bool undo_read(struct router_batch *batch, struct router_receipt *receipt)
{
    for (uint32_t i = 0; i < receipt->entry.part_count; i++)
        base_builder_append(&receipt->bytes, row_get(batch, part_row(batch, receipt, i)));
    return router_undo_read(batch->router->allocator, base_builder_bytes(&receipt->bytes),
                            &receipt->undo);
}

static enum router_progress undo_run(const struct router_execution *execution,
                                     struct router_receipt *receipt)
{
    static const char wrong_type[] = "-WRONGTYPE";
    struct router_batch *batch = execution->batch;
    const struct router_undo *undo = &receipt->undo;
    const struct router_statement statement = {
        .command = router_command_find(router_table(batch->router), undo->args[0]),
        .args = undo->args,
        .arg_count = undo->arg_count,
        .database = undo->database};
    struct router_execution push = *execution;
    push.statement = &statement;
    /* The elements only move, so a disk that is nearly full must take them. */
    bool fills = batch->fills;
    enum router_progress progress = router_execute(&push);
    batch->fills = fills;
    if (progress != ROUTER_DONE)
        return progress;
    struct base_bytes reply = base_builder_bytes(execution->out);
    TORC_ASSERT(reply.size > 0);
    receipt->is_discarded =
        reply.size > strlen(wrong_type) && memcmp(reply.data, wrong_type, strlen(wrong_type)) == 0;
    if (reply.data[0] != '-')
        receipt->returned_count = statement.command->collection == COLLECTION_ZADD
                                      ? (undo->arg_count - 3) / 2
                                      : undo->arg_count - 2;
    if (receipt->is_discarded || receipt->returned_count > 0)
        rows_delete(batch, receipt);
    else /* An operator can raise a limit or delete a damaged key, so a later try may succeed. */
        index_update(batch, receipt, true /* stays */);
    return ROUTER_DONE;
}

/* ---- All steps ---- */

static enum router_progress step_begin(const struct router_execution *execution,
                                       struct router_receipt *receipt)
{
    struct router_batch *batch = execution->batch;
    receipt->is_stored = receipt->is_discarded = false;
    receipt->returned_count = receipt->bytes.size = 0;
    router_receipt_want(batch, receipt);
    if (batch->space.wanted != NULL || batch->overflows)
        return ROUTER_WAITS;
    if (receipt->step == ROUTER_RECEIPT_STORE)
        return pop_run(execution, receipt);
    if (!is_listed(batch, receipt))
        return ROUTER_DONE;
    if (receipt->step == ROUTER_RECEIPT_RENEW) {
        index_update(batch, receipt, true /* stays */);
        return ROUTER_DONE;
    }
    if (gives_back(receipt) && undo_read(batch, receipt))
        return undo_run(execution, receipt);
    receipt->is_discarded = gives_back(receipt); /* Its content is damaged. */
    rows_delete(batch, receipt);
    return ROUTER_DONE;
}

enum router_progress router_receipt_run(const struct router_execution *execution)
{
    struct router_batch *batch = execution->batch;
    struct router_transaction *transaction = batch->current;
    bool resumes = batch->slices != NULL;
    /* The setting may have come or gone since the command began to wait. */
    if (transaction->waiter != NULL && !resumes)
        router_receipt_prepare(batch->router, transaction);
    struct router_receipt *receipt = transaction->receipt;
    if (receipt == NULL)
        return router_execute(execution);
    enum router_progress progress = !resumes              ? step_begin(execution, receipt)
                                    : gives_back(receipt) ? undo_run(execution, receipt)
                                                          : pop_run(execution, receipt);
    if (batch->slices == NULL) { /* A paused command borrows these. */
        base_builder_fini(&receipt->bytes);
        router_undo_fini(batch->router->allocator, &receipt->undo);
    }
    return progress == ROUTER_DONE && router_batch_overflows(batch) ? ROUTER_WAITS : progress;
}
