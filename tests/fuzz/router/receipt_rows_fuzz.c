/*
 * The stored rows of receipts. The input is read as an index, and as the content of a receipt.
 */
#include <stddef.h>
#include <stdint.h>

#include "lib/base/assert.h"
#include "lib/base/word.h"
#include "router/transaction/state/receipt_rows.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void index_check(struct base_bytes index)
{
    struct base_builder copy = base_builder_empty(base_allocator_system());
    for (size_t i = 0; i < router_receipt_entry_count(index); i++)
        router_receipt_entry_append(&copy, router_receipt_entry_at(index, i));
    TORC_ASSERT(index.size - copy.size < ROUTER_RECEIPT_ENTRY_SIZE);
    TORC_ASSERT(base_bytes_equal(base_builder_bytes(&copy), base_bytes_of(index.data, copy.size)));
    base_builder_fini(&copy);
}

/* The router runs the command without a check of its arity. */
static void content_check(struct base_bytes content)
{
    struct router_undo undo = {.args = NULL};
    if (router_undo_read(base_allocator_system(), content, &undo)) {
        bool is_sorted = base_word_is(undo.args[0], "zadd");
        TORC_ASSERT(is_sorted ? undo.arg_count >= 5 && undo.arg_count % 2 == 1
                              : undo.arg_count >= 3);
        for (size_t i = is_sorted ? 3 : 1; i < undo.arg_count; i++)
            TORC_ASSERT(undo.args[i].data + undo.args[i].size <= content.data + content.size);
    }
    router_undo_fini(base_allocator_system(), &undo);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    index_check(base_bytes_of(data, size));
    content_check(base_bytes_of(data, size));
    return 0;
}
