#include "shard/machine/memory/drafts.h"

#include <criterion/criterion.h>
#include <stdio.h>

#include "tests/lib/counting.h"

/* A value that grows byte by byte keeps its bytes, and is seldom moved. */
Test(drafts, a_growing_value_is_seldom_moved)
{
    enum { SIZE = 100000 };
    struct counting counting;
    struct shard_drafts drafts;
    shard_drafts_init(&drafts, counting_init(&counting));
    struct shard_draft *draft = shard_drafts_add(&drafts, base_bytes_text("a"));
    draft->state = SHARD_DRAFT_CHANGED;
    for (size_t i = 0; i < SIZE; i++)
        shard_draft_resize(&drafts, draft, i + 1)[i] = (uint8_t)i;
    for (size_t i = 0; i < SIZE; i++)
        cr_assert_eq(draft->data.value.data[i], (uint8_t)i);
    cr_assert_eq(shard_draft_row(draft).size, SHARD_DATA_HEAD_SIZE + SIZE);
    cr_assert_lt(counting.call_count, 100);
    shard_drafts_fini(&drafts);
    counting_fini(&counting);
}

/* Drafts are found by their keys until they are dropped, and listed in the order of their making.
 * Many of them leave no memory behind. */
Test(drafts, are_found_until_they_are_dropped)
{
    enum { COUNT = 3000 };
    struct counting counting;
    struct shard_drafts drafts;
    struct base_bytes key;
    char name[16];
    shard_drafts_init(&drafts, counting_init(&counting));
    size_t empty = counting.bytes, cursor = 0;
    for (unsigned i = 0; i < COUNT; i++) {
        snprintf(name, sizeof(name), "%u", i);
        *shard_drafts_add(&drafts, base_bytes_text(name)) =
            (struct shard_draft){.state = SHARD_DRAFT_HEAD, .data.version = i};
    }
    for (unsigned i = 0; i < COUNT; i++) {
        struct shard_draft *draft = shard_drafts_next(&drafts, &cursor, &key);
        cr_assert_eq(draft->data.version, i);
        cr_assert_eq(shard_drafts_find(&drafts, key), draft);
    }
    cr_assert_null(shard_drafts_next(&drafts, &cursor, &key));
    shard_draft_drop(&drafts, shard_drafts_find(&drafts, base_bytes_text("7")));
    cr_assert_null(shard_drafts_find(&drafts, base_bytes_text("7")));
    shard_drafts_clear(&drafts);
    cr_assert_null(shard_drafts_find(&drafts, base_bytes_text("8")));
    cr_assert_eq(counting.bytes, empty);
    shard_drafts_fini(&drafts);
    counting_fini(&counting);
}
