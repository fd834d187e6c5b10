#include "router/transaction/run/pops_ahead.h"

#include <string.h>

#include "lib/base/key.h"
#include "lib/base/word.h"
#include "router/transaction/run/collections.h"

/* Scripts that pop from different queues would each predict the keys of all later ones, in vain. So a batch
 * predicts at most so many keys for each of its transactions. */
enum { KEYS_FOR_A_TRANSACTION = 2 };

/* False: the command is no pop. */
static bool end_of(const struct router_statement *statement, bool *ret_is_from_end)
{
    switch (statement->command->collection) {
    case COLLECTION_LPOP:
    case COLLECTION_ZPOPMIN:
        *ret_is_from_end = false;
        return true;
    case COLLECTION_RPOP:
    case COLLECTION_RPOPLPUSH:
    case COLLECTION_ZPOPMAX:
        *ret_is_from_end = true;
        return true;
    case COLLECTION_LMOVE:
        *ret_is_from_end = base_word_is(statement->args[3], "RIGHT");
        return true;
    default:
        return false;
    }
}

/* Returns the first bulk string of a pop's reply, which may follow the headers of arrays. Empty: there is none. */
static struct base_bytes element_of(struct base_bytes reply)
{
    const uint8_t *end = reply.data + reply.size;
    const uint8_t *header = memchr(reply.data, '$', reply.size);
    const uint8_t *before = header != NULL ? memchr(header, '\n', (size_t)(end - header)) : NULL;
    const uint8_t *after = before != NULL ? memchr(before, '\r', (size_t)(end - before)) : NULL;
    return after != NULL ? base_bytes_of(before + 1, (size_t)(after - before - 1))
                         : base_bytes_of(NULL, 0);
}

void router_pops_ahead_note(const struct router_execution *execution)
{
    const struct router_statement *statement = execution->statement;
    struct router_popped *popped = &execution->batch->prediction.popped;
    bool is_from_end;
    if (!end_of(statement, &is_from_end))
        return;
    struct base_bytes element = element_of(base_builder_bytes(execution->out));
    if (element.size == 0 || element.size > sizeof(popped->element))
        return;
    popped->by = execution->batch->current;
    popped->from = router_batch_row(execution->batch, statement->database, statement->args[1],
                                    ROUTER_DEPTH_NONE);
    popped->is_from_end = is_from_end;
    popped->size = (uint8_t)element.size;
    memcpy(popped->element, element.data, element.size);
}

size_t router_pops_ahead_count(const struct router_batch *batch)
{
    const struct router_statement *running = &batch->current->statements.list[batch->statement];
    size_t count = 0;
    for (const struct router_transaction *at = batch->current->next_in_batch; at != NULL;
         at = at->next_in_batch) {
        const struct router_statement *first = at->statements.list;
        /* A client sends the text of a script once, and then its SHA-1. That first run is not counted. */
        count += at->statements.count > 0 && first->command == running->command &&
                 base_bytes_equal(first->args[1], running->args[1]);
    }
    return count;
}

/* The context of key_want. */
struct wanting {
    struct router_batch *batch;
    struct router_habits *predicted_for;
    uint8_t database;
    enum router_depth depth;
    struct base_builder name;
    size_t prefix_size;
};

static void key_want(void *context, struct base_bytes element)
{
    struct wanting *wanting = context;
    struct router_batch *batch = wanting->batch;
    size_t row_count = batch->space.count;
    if (element.size > sizeof(batch->prediction.popped.element))
        return;
    wanting->name.size = wanting->prefix_size;
    base_builder_append(&wanting->name, element);
    struct router_row *row = router_batch_row(batch, wanting->database,
                                              base_builder_bytes(&wanting->name), wanting->depth);
    if (batch->space.count > row_count)
        row->predicted_for = wanting->predicted_for;
}

bool router_pops_ahead_want(struct router_batch *batch, const struct router_row *row,
                            struct router_habits *predicted_for)
{
    struct router_popped *popped = &batch->prediction.popped;
    struct base_key key = base_key_read(row->key);
    size_t row_count = batch->space.count;
    if (popped->by != batch->current || popped->from == NULL || key.name.size < popped->size ||
        memcmp(key.name.data + key.name.size - popped->size, popped->element, popped->size) != 0)
        return false;
    size_t count = base_earlier(router_pops_ahead_count(batch),
                                KEYS_FOR_A_TRANSACTION * batch->count - popped->key_count);
    struct wanting wanting = {.batch = batch,
                              .predicted_for = predicted_for,
                              .database = key.database,
                              .depth = row->wanted,
                              .name = base_builder_empty(batch->router->allocator),
                              .prefix_size = key.name.size - popped->size};
    base_builder_append(&wanting.name, key.name);
    router_collections_peek(batch, popped->from, popped->is_from_end, count, key_want, &wanting);
    base_builder_fini(&wanting.name);
    popped->key_count += batch->space.count - row_count;
    return batch->space.count > row_count;
}
