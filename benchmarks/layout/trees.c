/* Runs the commands of lib/collection/, and stores their pages as shard/machine/requests/collections.c does. */
#include <inttypes.h>
#include <stdio.h>

#include "lib/base/assert.h"
#include "lib/base/key.h"
#include "benchmarks/layout/layout.h"
#include "lib/collection/bundle.h"
#include "lib/collection/commands/call.h"
#include "lib/collection/reply.h"
#include "lib/collection/words.h"

enum { TOKEN = 0, ID = 1, AMPLE_SIZE = 1 << 20 };

static struct base_bytes head_key(struct state *state)
{
    return state_row_key(state, TOKEN, base_bytes_text("collection"));
}

static struct base_bytes page_key(struct state *state, uint64_t number)
{
    uint8_t name[BASE_KEY_PAGE_SIZE];
    return state_row_key(state, TOKEN, base_key_page_write(name, TOKEN, ID, number));
}

static enum torc_status page_get(void *state, uint64_t number, uint64_t size,
                                 struct base_bytes *ret_page)
{
    (void)size;
    *ret_page = state_get(state, page_key(state, number));
    TORC_ASSERT(ret_page->data != NULL);
    return TORC_OK;
}

void layout_trees_open(struct state *state, uint32_t page_size, struct collection *collection)
{
    collection_init(collection, &(struct collection_config){.allocator = base_allocator_system(),
                                                            .get = page_get,
                                                            .context = state,
                                                            .read_size_max = AMPLE_SIZE,
                                                            .value_size_max = AMPLE_SIZE,
                                                            .page_size = page_size});
    struct base_bytes head = state_get(state, head_key(state));
    if (head.data != NULL)
        collection_load(collection, head);
}

static void changes_write(struct state *state, const struct collection *collection)
{
    struct base_builder bytes = base_builder_empty(base_allocator_system());
    struct collection_bundle bundle;
    struct base_bytes page;
    uint64_t number;
    collection_changes_write(collection, &bytes);
    bool is_read = collection_bundle_read(base_builder_bytes(&bytes), &bundle);
    TORC_ASSERT(is_read);
    TORC_ASSERT(bundle.garbage.size == 0);
    state_put(state, head_key(state), bundle.head);
    for (size_t at = 0; collection_bundle_next(&bundle, &at, &number, &page);) {
        if (page.size > 0)
            state_put(state, page_key(state, number), page);
        else
            state_delete(state, page_key(state, number));
        /* Only the first filling has so many pages. */
        if (store_batch_size(state->batch) > AMPLE_SIZE)
            state_commit(state);
    }
    base_builder_fini(&bytes);
}

void layout_trees_close(struct state *state, struct collection *collection)
{
    enum collection_change change = collection_end(collection);
    TORC_ASSERT(collection->trouble == TORC_OK);
    if (change != COLLECTION_UNCHANGED)
        changes_write(state, collection);
    collection_fini(collection);
}

uint64_t layout_trees_run(struct collection *collection, enum collection_command_id command,
                          const struct layout_element *element)
{
    struct base_builder words = base_builder_empty(base_allocator_system()), reply = words;
    if (command == COLLECTION_ZADD) {
        char score[sizeof("4294967295")];
        (void)snprintf(score, sizeof(score), "%" PRIu32, element->score);
        collection_word_append(&words, base_bytes_text(score));
    }
    if (command != COLLECTION_LPUSH && command != COLLECTION_RPOP)
        collection_word_append(&words, base_bytes_of(element->name, sizeof(element->name)));
    if (command == COLLECTION_LPUSH || command == COLLECTION_HSET)
        collection_word_append(&words, base_bytes_of(element->value, sizeof(element->value)));

    const struct collection_call call = {
        .id = command, .words = base_builder_bytes(&words), .reply_size_max = AMPLE_SIZE};
    struct collection_part part;
    bool has_replied = collection_call_run(&call, collection, &reply) == TORC_OK &&
                       collection_part_next(base_builder_bytes(&reply), &(size_t){0}, &part);
    TORC_ASSERT(has_replied);
    base_builder_fini(&words);
    base_builder_fini(&reply);
    return part.kind == COLLECTION_BULK ? part.text.size : (uint64_t)part.number;
}
