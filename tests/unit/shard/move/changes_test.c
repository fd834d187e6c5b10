#include "shard/move/changes.h"

#include <criterion/criterion.h>
#include <stdio.h>

#include "lib/base/prng.h"
#include "tests/lib/counting.h"

static bool next_is(const struct move_changes *changes, const char *text)
{
    struct base_bytes key;
    return move_changes_next(changes, &key) && base_bytes_equal(key, base_bytes_text(text));
}

/* A key is forgotten only when the destination has taken the chunk with its newest version. */
Test(changes, a_key_that_is_written_again_is_sent_again)
{
    struct counting counting;
    struct move_changes *changes = move_changes_new(counting_init(&counting), 1000);
    cr_assert(move_changes_written(changes, base_bytes_text("a")));
    cr_assert(move_changes_written(changes, base_bytes_text("b")));
    cr_assert(move_changes_written(changes, base_bytes_text("a")));
    cr_assert_eq(move_changes_count(changes), 2);
    cr_assert(next_is(changes, "a"));
    move_changes_sent(changes, 7);
    move_changes_sent(changes, 7);
    cr_assert(move_changes_written(changes, base_bytes_text("a")));
    cr_assert(next_is(changes, "a"));
    move_changes_taken(changes, 7);
    cr_assert_eq(move_changes_count(changes), 2);
    move_changes_taken(changes, 8);
    cr_assert_eq(move_changes_count(changes), 1);
    cr_assert(next_is(changes, "a"));
    move_changes_sent(changes, 8);
    move_changes_taken(changes, 9);
    cr_assert_eq(move_changes_count(changes), 0);
    move_changes_free(changes);
    counting_fini(&counting);
}

/* A full set refuses new keys, but still notes writes to the keys that it has. */
Test(changes, it_is_bounded)
{
    struct counting counting;
    struct move_changes *changes = move_changes_new(counting_init(&counting), 1000);
    char key[16] = "first";
    unsigned count = 0;
    while (move_changes_written(changes, base_bytes_text(key)))
        snprintf(key, sizeof(key), "key%u", count++);
    cr_assert_gt(count, 2);
    cr_assert_lt(count, 1000 / 4);
    cr_assert(move_changes_written(changes, base_bytes_text("first")));
    move_changes_check(changes);
    move_changes_free(changes);
    counting_fini(&counting);
}

/* The set remembers the same keys as a table with a place for each key. */
Test(changes, like_a_table)
{
    enum { KEYS = 200, STEPS = 20000, TAKEN = 0, UNSENT = 1 };
    struct counting counting;
    struct move_changes *changes = move_changes_new(counting_init(&counting), 1 << 20);
    struct base_prng prng = base_prng_seeded(1);
    uint64_t chunk_of[KEYS] = {0}, chunk = 2; /* TAKEN, UNSENT or the number of a chunk. */
    for (int step = 0; step < STEPS; step++) {
        uint64_t which = base_prng_range(&prng, 0, 3 * KEYS);
        struct base_bytes key;
        if (which < KEYS) {
            char name[8];
            snprintf(name, sizeof(name), "%u", (unsigned)which);
            cr_assert(move_changes_written(changes, base_bytes_text(name)));
            chunk_of[which] = UNSENT;
        } else if (which < 3 * KEYS - 2 && move_changes_next(changes, &key)) {
            unsigned at = 0;
            for (size_t i = 0; i < key.size; i++)
                at = 10 * at + key.data[i] - '0';
            cr_assert_eq(chunk_of[at], UNSENT);
            chunk_of[at] = chunk;
            move_changes_sent(changes, chunk);
            chunk += which % 2;
        } else {
            uint64_t taken = base_prng_range(&prng, 2, chunk);
            move_changes_taken(changes, taken);
            for (int i = 0; i < KEYS; i++)
                chunk_of[i] = chunk_of[i] > UNSENT && chunk_of[i] < taken ? TAKEN : chunk_of[i];
        }
        size_t left = 0;
        for (int i = 0; i < KEYS; i++)
            left += chunk_of[i] != TAKEN;
        cr_assert_eq(move_changes_count(changes), left);
    }
    move_changes_check(changes);
    move_changes_free(changes);
    counting_fini(&counting);
}
