#include "admin/client/cut/unix_time.h"

#include <criterion/criterion.h>

#include "lib/base/hlc.h"
#include "lib/collection/head.h"

/* The shard's clock shows 100,000, and is 30,000 ahead. */
static uint64_t expiry_of(uint64_t written_ms, uint64_t expiry_ms, bool is_stored)
{
    const struct admin_shard_clock clock = {.clock = base_hlc_from_ms(100000), .ahead_ms = 30000};
    struct base_builder head = base_builder_empty(base_allocator_system()), room = head;
    collection_head_write(&(struct collection_head){.type = BASE_TYPE_HASH,
                                                    .page_size = COLLECTION_PAGE_SIZE,
                                                    .next_page = 2,
                                                    .times = {.count = 1, .first_ms = expiry_ms}},
                          &head);
    struct move_row row = {.is_head = true,
                           .version = base_hlc_from_ms(written_ms),
                           .expiry_ms = expiry_ms,
                           .value = base_builder_bytes(&head)};
    admin_row_to_unix(&clock, is_stored, &row, &room);
    cr_assert_eq(collection_head_times(row.value).first_ms, row.expiry_ms,
                 "the field follows its key");
    base_builder_fini(&head);
    base_builder_fini(&room);
    return row.expiry_ms;
}

/* A row from before the clock went ahead has Unix time already, unless clients may have seen it expire. */
Test(cut_unix_time, keys_and_fields_keep_their_time_to_live)
{
    cr_assert_eq(expiry_of(90000, 150000, true), 120000);
    cr_assert_eq(expiry_of(60000, 150000, true), 150000);
    cr_assert_eq(expiry_of(60000, 150000, false), 120000);
    cr_assert_eq(expiry_of(60000, 99000, true), 69000);
}
