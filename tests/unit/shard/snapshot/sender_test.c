#include "shard/snapshot/sender.h"

#include "tests/unit/shard/snapshot/fixture.h"

/* The sender sends nothing beyond the receiver's limit, and nothing from another group's key on. */
Test(snapshot_sender, it_sends_only_what_is_asked_for)
{
    open_stores();
    struct snapshot_start start = start_at(NEW_SLOT);
    struct snapshot_sender *sender =
        snapshot_sender_new(allocator, source, GROUP, &start, SIZE_MAX);
    cr_assert_not(snapshot_sender_has_chunk(sender));
    struct snapshot_message chunk, ask = {.type = SNAPSHOT_PULL, .slot = NEW_SLOT, .limit = 150};
    cr_assert_eq(snapshot_sender_receive(sender, &ask), TORC_OK);
    for (int i = 0; i < 2; i++)
        cr_assert_eq(snapshot_sender_chunk(sender, 100, &chunk), TORC_OK);
    cr_assert_not(snapshot_sender_has_chunk(sender));

    const uint8_t foreign[] = {'d', 0, 0, 0, GROUP - 1, 0};
    ask = (struct snapshot_message){.type = SNAPSHOT_RESEND,
                                    .slot = NEW_SLOT,
                                    .offset = 9,
                                    .limit = 999,
                                    .bytes = {foreign, sizeof(foreign)}};
    cr_assert_eq(snapshot_sender_receive(sender, &ask), TORC_MALFORMED);
    cr_assert_not(snapshot_sender_has_chunk(sender));
    snapshot_sender_free(sender);
    close_stores();
}

/* A walk that damage has cut short is never sent as the end of the snapshot. */
Test(snapshot_sender, damage_is_not_the_end)
{
    open_stores();
    store_kv_flush(source);
    store_sim_kv_corrupt(source, base_bytes_text("e"), base_bytes_text("f"));
    struct snapshot_start start = start_at(NEW_SLOT);
    struct snapshot_sender *sender =
        snapshot_sender_new(allocator, source, GROUP, &start, SIZE_MAX);
    struct snapshot_message chunk, ask = {.type = SNAPSHOT_PULL, .slot = NEW_SLOT, .limit = 1};
    cr_assert_eq(snapshot_sender_receive(sender, &ask), TORC_OK);
    cr_assert_eq(snapshot_sender_chunk(sender, 1 << 20, &chunk), TORC_DAMAGED);
    snapshot_sender_free(sender);
    close_stores();
}

/* A row that the walk has left out without an error keeps the snapshot from ending. */
Test(snapshot_sender, a_hole_is_not_sent_to_its_end)
{
    for (const char *space = "deg"; *space != '\0'; space++) {
        open_stores();
        add_sums();
        lose_first_row(*space);
        struct snapshot_start start = start_at(NEW_SLOT);
        struct snapshot_sender *sender =
            snapshot_sender_new(allocator, source, GROUP, &start, SIZE_MAX);
        struct snapshot_message chunk, ask = {.type = SNAPSHOT_PULL, .slot = NEW_SLOT, .limit = 1};
        cr_assert_eq(snapshot_sender_receive(sender, &ask), TORC_OK);
        cr_assert_eq(snapshot_sender_chunk(sender, 1 << 20, &chunk), TORC_DAMAGED);
        snapshot_sender_free(sender);
        close_stores();
    }
}
