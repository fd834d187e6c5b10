#include "tests/unit/lib/collection/stored.h"

#include "lib/base/assert.h"
#include "lib/collection/bundle.h"
#include "lib/collection/fields.h"

enum {
    NUMBER_MAX = 1 << 16
}; /* Only a damaged head gives out higher numbers. Such pages are lost. */

/* ---- Pages ---- */

static bool page_exists(const struct stored_key *key, uint64_t number)
{
    return number < key->capacity && key->pages[number].bytes.size > 0;
}

static void page_set(struct stored_key *key, uint64_t number, struct base_bytes bytes)
{
    const struct base_allocator *allocator = key->all->config.allocator;
    size_t before = key->capacity;
    TORC_ASSERT(key->all->is_damaged ||
                (number < NUMBER_MAX && (bytes.size > 0 || page_exists(key, number))));
    if (number >= NUMBER_MAX)
        return;
    key->pages =
        base_array_reserve(allocator, key->pages, &key->capacity, number + 1, sizeof(*key->pages));
    for (size_t i = before; i < key->capacity; i++)
        key->pages[i] = (struct stored_page){.bytes = base_builder_empty(allocator)};
    key->page_count = key->page_count - page_exists(key, number) + (bytes.size > 0);
    base_builder_fini(&key->pages[number].bytes);
    base_builder_append(&key->pages[number].bytes, bytes);
}

static enum torc_status page_get(void *context, uint64_t number, uint64_t size,
                                 struct base_bytes *ret_page)
{
    struct stored_key *key = context;
    (void)size;
    key->all->gets++;
    if (!page_exists(key, number))
        return TORC_NOT_FOUND;
    struct stored_page *page = &key->pages[number];
    page->asked_in = page->asked_in != 0 ? page->asked_in : key->all->rounds;
    *ret_page = base_builder_bytes(&page->bytes);
    return key->all->is_cold && page->asked_in == key->all->rounds ? TORC_IO : TORC_OK;
}

static void garbage_free(struct stored_key *key, struct base_bytes references)
{
    struct base_builder rest = base_builder_empty(key->all->config.allocator);
    base_builder_append(&rest, references);
    for (size_t at = 0; at < rest.size; at += COLLECTION_REFERENCE_SIZE) {
        uint64_t number = collection_reference_read(rest.data + at).number;
        TORC_ASSERT(page_exists(key, number));
        collection_children_append(base_builder_bytes(&key->pages[number].bytes), &rest);
        page_set(key, number, base_bytes_of(NULL, 0));
    }
    base_builder_fini(&rest);
}

/* ---- Keys ---- */

static void key_clear(struct stored_key *key)
{
    for (size_t i = 0; i < key->capacity; i++)
        base_builder_fini(&key->pages[i].bytes);
    base_array_free(key->all->config.allocator, key->pages, &key->capacity, sizeof(*key->pages));
    base_builder_fini(&key->head);
    key->pages = NULL;
    key->page_count = 0;
}

void stored_init(struct stored *stored, uint32_t page_size)
{
    *stored = (struct stored){.config = {.get = page_get,
                                         .read_size_max = 64 << 20,
                                         .value_size_max = 1 << 20,
                                         .page_size = page_size,
                                         .now_ms = 1000},
                              .reply_size_max = 1 << 20};
    stored->config.allocator = counting_init(&stored->counting);
    stored->reply = stored->changes = base_builder_empty(stored->config.allocator);
    for (size_t i = 0; i < STORED_KEYS; i++)
        stored->keys[i] = (struct stored_key){.all = stored, .head = stored->reply};
}

void stored_init_copy(struct stored *stored, const struct stored *from)
{
    stored_init(stored, from->config.page_size);
    for (size_t i = 0; i < STORED_KEYS; i++) {
        const struct stored_key *key = &from->keys[i];
        base_builder_append(&stored->keys[i].head, base_builder_bytes(&key->head));
        for (size_t number = key->capacity; number-- > 0;) {
            if (page_exists(key, number))
                page_set(&stored->keys[i], number, base_builder_bytes(&key->pages[number].bytes));
        }
    }
}

void stored_fini(struct stored *stored)
{
    stored_close(stored, false /* keeps */);
    for (size_t i = 0; i < STORED_KEYS; i++)
        key_clear(&stored->keys[i]);
    base_builder_fini(&stored->reply);
    base_builder_fini(&stored->changes);
    counting_fini(&stored->counting);
}

struct collection *stored_open(struct stored *stored, char name)
{
    struct stored_key *key = &stored->keys[(uint8_t)(name - 'a') % STORED_KEYS];
    if (key->is_open)
        return &key->collection;
    key->is_open = true;
    stored->config.context = key;
    collection_init(&key->collection, &stored->config);
    if (key->head.size > 0)
        collection_load(&key->collection, base_builder_bytes(&key->head));
    return &key->collection;
}

static void key_store(struct stored_key *key, enum collection_change change)
{
    struct base_builder *changes = &key->all->changes;
    struct collection_bundle bundle;
    struct base_bytes page;
    uint64_t number;
    *base_builder_grow(changes, 1) = (uint8_t)change;
    if (change == COLLECTION_DELETED || change == COLLECTION_REPLACED)
        key_clear(key);
    if (change == COLLECTION_DELETED || change == COLLECTION_UNCHANGED)
        return;
    size_t first = changes->size;
    collection_changes_write(&key->collection, changes);
    bool is_read = collection_bundle_read(
        base_bytes_of(changes->data + first, changes->size - first), &bundle);
    TORC_ASSERT(is_read);
    key->head.size = 0;
    base_builder_append(&key->head, bundle.head);
    for (size_t at = 0; collection_bundle_next(&bundle, &at, &number, &page);)
        page_set(key, number, page);
    if (!key->all->is_damaged)
        garbage_free(key, bundle.garbage);
}

void stored_close(struct stored *stored, bool keeps)
{
    enum collection_change changes[STORED_KEYS] = {COLLECTION_UNCHANGED};
    stored->trouble = TORC_OK;
    stored->changes.size = 0;
    for (size_t i = 0; i < STORED_KEYS; i++) {
        struct stored_key *key = &stored->keys[i];
        if (key->is_open && keeps)
            changes[i] = collection_fields_end(&key->collection);
        if (key->is_open && key->collection.trouble != TORC_OK &&
            (stored->trouble == TORC_OK || stored->trouble == TORC_IO))
            stored->trouble = key->collection.trouble;
    }
    for (size_t i = 0; i < STORED_KEYS; i++) {
        struct stored_key *key = &stored->keys[i];
        if (stored->trouble == TORC_OK)
            key_store(key, changes[i]);
        if (key->is_open)
            collection_fini(&key->collection);
        key->is_open = false;
    }
}

/* ---- Commands ---- */

static struct collection *key_open(void *context, struct base_bytes name)
{
    return stored_open(context, (char)(name.size > 0 ? name.data[0] : 'a'));
}

const char *stored_run(struct stored *stored, const char *text)
{
    struct line line = line_read(text);
    struct collection_run run = {.allocator = stored->config.allocator,
                                 .args = line.args,
                                 .arg_count = line.count,
                                 .open = key_open,
                                 .context = stored,
                                 .seed = ++stored->seed,
                                 .follows_redis_8 = stored->follows_redis_8,
                                 .pace = stored->config.pace,
                                 .reply = &stored->reply,
                                 .reply_size_max = stored->reply_size_max};
    for (size_t i = 0; i < STORED_KEYS && stored->is_cold; i++) {
        for (size_t number = 0; number < stored->keys[i].capacity; number++)
            stored->keys[i].pages[number].asked_in = 0;
    }
    stored->gets = stored->rounds = 0;
    do {
        stored->rounds++;
        stored->reply.size = 0;
        collection_command_run(collection_command(line.id), &run);
        stored->has_ended = collection_pace_spend(run.pace, 0);
        stored_close(stored, !run.has_failed && !run.is_too_large && stored->has_ended);
        /* The end of a timed hash reads pages too. */
        stored->has_ended &=
            stored->trouble != TORC_TOO_LARGE || collection_pace_spend(run.pace, 0);
    } while (stored->trouble == TORC_IO);
    if (stored->trouble == TORC_OK && run.is_too_large)
        stored->trouble = TORC_TOO_LARGE;
    return stored->trouble == TORC_OK ? line_of_reply(base_builder_bytes(&stored->reply)) : "";
}

void stored_fill(struct stored *stored, unsigned size)
{
    const char *text;
    for (size_t i = 0; (text = line_filling(i, size)) != NULL; i++)
        (void)stored_run(stored, text);
}

/* ---- Checking ---- */

struct walk {
    const struct stored_key *key;
    struct collection_head head;
    bool is_ordered;
    bool *is_met; /* By the numbers of pages. */
    size_t met_count;
    struct base_builder last; /* The last key or separator. */
    bool has_passed_key;      /* It is a key, so the next one must be higher. */
};

static void key_pass(struct walk *walk, struct base_bytes key, bool is_separator)
{
    TORC_ASSERT(!walk->is_ordered || base_bytes_compare(key, base_builder_bytes(&walk->last)) >=
                                         (int)walk->has_passed_key);
    walk->last.size = 0;
    base_builder_append(&walk->last, key);
    walk->has_passed_key = !is_separator;
}

/* `reference` is NULL for a root. Returns the size of the items. */
/* NOLINTNEXTLINE(misc-no-recursion): each call goes one level down. */
static uint64_t page_check(struct walk *walk, struct base_bytes bytes,
                           const struct collection_reference *reference)
{
    struct collection_page page;
    collection_page_init(&page, walk->last.allocator, 0 /* level */);
    bool is_page = collection_page_read(&page, bytes), is_leaf = collection_page_level(&page) == 0;
    TORC_ASSERT(is_page);
    TORC_ASSERT(reference == NULL || (page.count > 0 && page.total_count == reference->count &&
                                      page.total_size == reference->size));
    TORC_ASSERT(bytes.size <= walk->head.page_size ||
                (reference == NULL ? walk->head.is_flat : page.count < (is_leaf ? 2U : 4U)));
    for (size_t i = 0; i < page.count; i++) {
        if (is_leaf || i > 0)
            key_pass(walk, collection_page_item(&page, i).key, !is_leaf);
        if (is_leaf)
            continue;
        struct collection_reference child = collection_page_child(&page, i);
        TORC_ASSERT(page_exists(walk->key, child.number) && child.number < walk->head.next_page);
        struct base_bytes below = base_builder_bytes(&walk->key->pages[child.number].bytes);
        TORC_ASSERT(!walk->is_met[child.number] && below.data[0] == bytes.data[0] - 1);
        walk->is_met[child.number] = true;
        walk->met_count++;
        (void)page_check(walk, below, &child);
    }
    collection_page_fini(&page);
    return page.total_size;
}

void stored_check(struct stored *stored)
{
    const struct base_allocator *allocator = stored->config.allocator;
    for (const struct stored_key *key = stored->keys; key < stored->keys + STORED_KEYS; key++) {
        struct walk walk = {.key = key, .last = base_builder_empty(allocator)};
        uint64_t size = 0;
        if (key->head.size == 0)
            continue;
        bool is_head = collection_head_read(base_builder_bytes(&key->head), &walk.head);
        TORC_ASSERT(is_head);
        walk.is_met = base_alloc_zero(allocator, key->capacity + 1);
        walk.is_ordered = walk.head.type == BASE_TYPE_ZSET ||
                          (walk.head.type != BASE_TYPE_LIST && !walk.head.is_flat);
        for (int i = 0; i < COLLECTION_TREES; i++) {
            base_builder_clear(&walk.last);
            walk.has_passed_key = false;
            size += page_check(&walk, walk.head.roots[i], NULL);
        }
        TORC_ASSERT(walk.met_count == key->page_count && size == walk.head.size);
        base_builder_fini(&walk.last);
        base_free(allocator, walk.is_met, key->capacity + 1);
    }
}
