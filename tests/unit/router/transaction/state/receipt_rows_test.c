#include "router/transaction/state/receipt_rows.h"

#include <criterion/criterion.h>

#include "lib/collection/reply.h"
#include "ring/token.h"

#define BYTES(text) base_bytes_of(text, sizeof(text) - 1)

static const char content[] = "z\x05"
                              "\x01\0\0\0k"
                              "\x01\0\0\0m"
                              "\x08\0\0\0"
                              "0x1.8p+0";

/* Stored data has these bytes. */
Test(receipt_rows, the_forms_never_change)
{
    struct base_builder reply = base_builder_empty(base_allocator_system()), out = reply;
    uint8_t key[ROUTER_RECEIPT_KEY_SIZE];
    cr_assert(
        base_bytes_equal(router_receipt_index_key(key, 7), BYTES(BASE_KEY_MARK "c\0{receipts7}")));
    cr_assert(base_bytes_equal(router_receipt_part_key(key, 63, 0xab, UINT32_MAX),
                               BYTES(BASE_KEY_MARK "c\0{receipts63}00000000000000ab.4294967295")));
    router_receipt_entry_append(&out, (struct router_receipt_entry){1, 2, 3});
    cr_assert(base_bytes_equal(base_builder_bytes(&out),
                               BYTES("\1\0\0\0\0\0\0\0\2\0\0\0\0\0\0\0\3\0\0\0")));
    const struct collection_part parts[] = {{.kind = COLLECTION_ARRAY, .number = 3},
                                            {.kind = COLLECTION_BULK, .text = BYTES("k")},
                                            {.kind = COLLECTION_BULK, .text = BYTES("m")},
                                            {.kind = COLLECTION_SCORE, .score = 1.5}};
    for (size_t i = 0; i < sizeof(parts) / sizeof(parts[0]); i++)
        collection_part_append(&reply, parts[i]);
    out.size = 0;
    router_receipt_content_write(&out, ROUTER_FROM_SORTED_SET, 5, base_builder_bytes(&reply));
    cr_assert(base_bytes_equal(base_builder_bytes(&out), BYTES(content)));
    base_builder_fini(&reply);
    base_builder_fini(&out);
}

Test(receipt_rows, parts_are_in_the_vnode_of_their_index)
{
    uint8_t key[ROUTER_RECEIPT_KEY_SIZE];
    for (unsigned i = 0; i < ROUTER_RECEIPT_INDEX_COUNT; i++) {
        uint64_t token = ring_token(router_receipt_index_key(key, i), 12);
        cr_assert_eq(ring_token(router_receipt_part_key(key, i, i, 1), 12) >> 52, token >> 52);
    }
}

Test(receipt_rows, a_content_that_is_cut_off_is_refused)
{
    struct router_undo undo = {.args = NULL};
    for (size_t size = 0; size < sizeof(content); size++)
        cr_assert_eq(router_undo_read(base_allocator_system(), base_bytes_of(content, size), &undo),
                     size == sizeof(content) - 1);
    cr_assert(undo.database == 5 && undo.arg_count == 5);
    router_undo_fini(base_allocator_system(), &undo);
}
