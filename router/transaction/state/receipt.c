#include "router/transaction/state/receipt.h"

struct router_receipt *router_receipt_new(const struct base_allocator *allocator,
                                          enum router_receipt_step step, unsigned index,
                                          struct router_receipt_entry entry)
{
    struct router_receipt *receipt = base_alloc(allocator, sizeof(*receipt));
    *receipt = (struct router_receipt){
        .step = step, .index = index, .entry = entry, .bytes = base_builder_empty(allocator)};
    return receipt;
}

void router_receipt_free(const struct base_allocator *allocator, struct router_receipt *receipt)
{
    if (receipt == NULL)
        return;
    base_builder_fini(&receipt->bytes);
    router_undo_fini(allocator, &receipt->undo);
    base_free(allocator, receipt, sizeof(*receipt));
}
