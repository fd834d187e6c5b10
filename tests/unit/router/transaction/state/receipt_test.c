#include "router/transaction/state/receipt.h"

#include "tests/lib/test_body.h"
#include "tests/unit/router/with_shard.h"

/* A router may be freed while a return is paused. The tear-down finds a leak. */
TEST_BODY(receipt, freeing_releases_the_memory_of_a_run, with_shard_begin, with_shard_end)
{
    static const char content[] = "r\0\1\0\0\0k\1\0\0\0a";
    const struct base_allocator *allocator = with_shard.fixture.allocator;
    struct router_receipt *receipt = router_receipt_new(
        allocator, ROUTER_RECEIPT_RETURN, 0 /* index */, (struct router_receipt_entry){.id = 1});
    base_builder_append(&receipt->bytes, base_bytes_of(content, sizeof(content) - 1));
    cr_assert(router_undo_read(allocator, base_builder_bytes(&receipt->bytes), &receipt->undo));
    router_receipt_free(allocator, receipt);
}
