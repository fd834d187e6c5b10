/*
 * Damages the head and pages of a collection, and runs commands on it. A command may report the damage or
 * give any reply, but it must end soon, stay inside its memory, and write changes that decode.
 */
#include <string.h>

#include "tests/fuzz/input.h"
#include "tests/unit/lib/collection/stored.h"

enum { SIZE = 40, COMMANDS = 8, HEAD_ROOTS_AT = 28 };

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/* Returns a page, or the head. */
static struct base_builder *row_choose(struct input *input, struct stored_key *key)
{
    size_t number = take(input) % (key->capacity + key->capacity / 4 + 1);
    return number < key->capacity && key->pages[number].bytes.size > 0 ? &key->pages[number].bytes
                                                                       : &key->head;
}

/* Returns one of the references in a row, or NULL. */
static uint8_t *reference_choose(struct input *input, struct stored_key *key,
                                 struct base_builder *row)
{
    struct collection_head head = {.roots = {base_builder_bytes(row), base_builder_bytes(row)}};
    struct collection_page page;
    uint8_t *at = NULL;
    if (row == &key->head)
        (void)collection_head_read(base_builder_bytes(row), &head);
    struct base_bytes bytes = head.roots[take(input) % COLLECTION_TREES];
    collection_page_init(&page, row->allocator, 0 /* level */);
    if (collection_page_read(&page, bytes) && collection_page_level(&page) > 0)
        at = row->data + (bytes.data - row->data) + page.offsets[1 + take(input) % page.count] -
             COLLECTION_REFERENCE_SIZE;
    collection_page_fini(&page);
    return at;
}

static void damage(struct input *input, struct stored_key *key)
{
    uint8_t choice = take(input) % 8;
    struct base_builder *row = row_choose(input, key), *other = row_choose(input, key);
    uint8_t *reference = reference_choose(input, key, row),
            *from = reference_choose(input, key, other);
    if (choice < 2 && reference != NULL && from != NULL) {
        memmove(reference, from, choice == 0 ? COLLECTION_REFERENCE_SIZE : 6 /* its number */);
    } else if (choice < 4 && reference != NULL) {
        struct collection_reference child = collection_reference_read(reference);
        child.count = take_near(input, choice == 2 ? child.count : UINT32_MAX);
        child.size = take_near(input, child.size);
        collection_reference_write(reference, child);
    } else if (choice == 4 && row != other) {
        row->size = 0;
        base_builder_append(row, base_builder_bytes(other));
    } else {
        size_t at = take(input) % (choice == 5 && row->size > HEAD_ROOTS_AT ? 4 : row->size);
        row->data[at] = (uint8_t)(take(input) >> (choice == 7 ? 0 : 5));
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static struct stored filled;
    struct stored stored;
    struct input input = {data, size};
    if (filled.config.allocator == NULL) {
        stored_init(&filled, 100);
        stored_fill(&filled, SIZE);
    }
    size_t key = take(&input) % STORED_KEYS;
    struct base_prng prng = base_prng_seeded(take_many(&input, 4) + size);
    stored_init_copy(&stored, &filled);
    stored.is_damaged = true;
    stored.is_cold = take(&input) % 4 == 0;
    stored.config.read_size_max = stored.reply_size_max = 64 << 10;
    for (int i = take(&input) % 4; i >= 0; i--)
        damage(&input, &stored.keys[key]);
    for (int i = 0; i < COMMANDS; i++)
        (void)stored_run(&stored, line_random(&prng, "hllsszzx"[key], SIZE));
    stored_fini(&stored);
    return 0;
}
