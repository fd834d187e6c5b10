#include "router/transaction/state/pages.h"

#include "lib/base/mutant.h"
#include "lib/collection/commands/call.h"

enum { ASKED_COUNT_MAX = 2048, ASKED_SIZE_MAX = 4 << 20 };

/* A page that is neither wanted nor has bytes does not exist. */
struct router_page {
    uint64_t number, wanted_size;
    bool is_wanted, is_stored, is_changed;
    struct base_builder bytes;
};

struct router_pages *router_pages_new(const struct base_allocator *allocator)
{
    struct router_pages *pages = base_alloc(allocator, sizeof(*pages));
    *pages = (struct router_pages){.allocator = allocator,
                                   .by_number = base_hash_table_empty(allocator),
                                   .garbage = base_builder_empty(allocator),
                                   .size = sizeof(*pages),
                                   .trial_words = base_builder_empty(allocator)};
    return pages;
}

bool router_pages_free_one(struct router_pages *pages)
{
    if (pages->count == 0)
        return false;
    struct router_page *page = pages->list[--pages->count];
    base_builder_fini(&page->bytes);
    base_free(pages->allocator, page, sizeof(*page));
    return true;
}

void router_pages_free(struct router_pages *pages)
{
    if (pages == NULL)
        return;
    while (router_pages_free_one(pages))
        continue;
    base_array_free(pages->allocator, pages->list, &pages->capacity, sizeof(struct router_page *));
    base_hash_table_fini(&pages->by_number);
    base_builder_fini(&pages->garbage);
    base_builder_fini(&pages->trial_words);
    base_free(pages->allocator, pages, sizeof(*pages));
}

static uint64_t hash_of(uint64_t number)
{
    return number * UINT64_C(0x9e3779b97f4a7c15) >> 32;
}

static struct router_page *page_find(const struct router_pages *pages, uint64_t number)
{
    struct base_hash_search search = base_hash_table_search(&pages->by_number, hash_of(number));
    while (base_hash_search_next(&search)) {
        struct router_page *page = search.item.pointer;
        if (page->number == number)
            return page;
    }
    return NULL;
}

enum router_page_state router_pages_peek(const struct router_pages *pages, uint64_t number,
                                         struct base_bytes *ret_page)
{
    const struct router_page *page = page_find(pages, number);
    if (page == NULL || page->is_wanted)
        return page == NULL ? ROUTER_PAGE_UNKNOWN : ROUTER_PAGE_WANTED;
    if (ret_page != NULL)
        *ret_page = base_builder_bytes(&page->bytes);
    return ROUTER_PAGE_HELD;
}

/* A page that the batch has not met before is wanted. */
static struct router_page *page_of(struct router_pages *pages, uint64_t number, uint64_t size)
{
    struct router_page *page = page_find(pages, number);
    if (page != NULL)
        return page;
    page = base_alloc(pages->allocator, sizeof(*page));
    *page = (struct router_page){number, size, .is_wanted = true,
                                 .bytes = base_builder_empty(pages->allocator)};
    pages->list = base_array_reserve(pages->allocator, pages->list, &pages->capacity,
                                     pages->count + 1, sizeof(struct router_page *));
    pages->list[pages->count++] = page;
    base_hash_table_add(&pages->by_number, hash_of(number), base_hash_pointer(page));
    pages->wanted_count++;
    pages->size += 2 * sizeof(*page);
    return page;
}

static void page_set(struct router_pages *pages, struct router_page *page, struct base_bytes bytes)
{
    pages->wanted_count -= page->is_wanted;
    page->is_wanted = false;
    pages->size -= page->bytes.capacity;
    page->bytes.size = 0;
    if (bytes.size == 0)
        base_builder_fini(&page->bytes);
    else
        base_builder_reserve(&page->bytes, bytes.size);
    base_builder_append(&page->bytes, bytes);
    pages->size += page->bytes.capacity;
}

enum torc_status router_pages_get(struct router_pages *pages, uint64_t number, uint64_t size,
                                  struct base_bytes *ret_page)
{
    const struct router_page *page = page_of(pages, number, size);
    if (page->bytes.size == 0)
        return page->is_wanted && !pages->replaces ? TORC_IO : TORC_DAMAGED;
    *ret_page = base_builder_bytes(&page->bytes);
    return TORC_OK;
}

void router_pages_ask(struct router_pages *pages, struct base_builder *value)
{
    struct base_builder numbers = base_builder_empty(pages->allocator);
    uint64_t size = 0;
    while (pages->wanted_from < pages->count && !pages->list[pages->wanted_from]->is_wanted)
        pages->wanted_from++;
    for (size_t i = pages->wanted_from; i < pages->count && size < ASKED_SIZE_MAX &&
                                        numbers.size < ASKED_COUNT_MAX * sizeof(uint64_t);
         i++) {
        if (!pages->list[i]->is_wanted)
            continue;
        base_put_le64(base_builder_grow(&numbers, sizeof(uint64_t)), pages->list[i]->number);
        size += pages->list[i]->wanted_size;
    }
    const struct collection_fetch fetch = {
        base_builder_bytes(&numbers),
        {pages->trial_id, base_builder_bytes(&pages->trial_words), .seed = pages->trial_seed}};
    collection_fetch_write(&fetch, value);
    base_builder_fini(&numbers);
    pages->trial_id = pages->trial_words.size = 0;
}

void router_pages_fill(struct router_pages *pages, const struct collection_bundle *bundle)
{
    struct base_bytes bytes;
    uint64_t number;
    for (size_t at = 0; collection_bundle_next(bundle, &at, &number, &bytes);) {
        struct router_page *page = page_of(pages, number, 0 /* size */);
        if (!page->is_wanted)
            continue;
        page->is_stored = true;
        page_set(pages, page, bytes);
    }
}

void router_pages_change(struct router_pages *pages, const struct collection_bundle *bundle)
{
    struct base_bytes bytes;
    uint64_t number;
    for (size_t at = 0; collection_bundle_next(bundle, &at, &number, &bytes);) {
        struct router_page *page = page_of(pages, number, 0 /* size */);
        page->is_changed = true;
        page_set(pages, page, bytes);
    }
    if (!TORC_MUTANT(STORE_LOSES_GARBAGE))
        base_builder_append(&pages->garbage, bundle->garbage);
    pages->size += bundle->garbage.size;
}

static bool is_sent(const struct router_page *page)
{
    return page->is_changed && (page->bytes.size > 0 || page->is_stored);
}

/* The garbage comes last. It may own pages that an earlier command of the transaction has changed, and a
 * shard begins to free it at once. */
bool router_pages_write(const struct router_pages *pages, struct base_bytes head, size_t size_max,
                        struct router_pages_cursor *cursor, struct base_builder *value)
{
    size_t end = cursor->pages, size = 0;
    for (; end < pages->count; end++) {
        const struct router_page *page = pages->list[end];
        size_t more = is_sent(page) ? COLLECTION_BUNDLE_PAGE_HEAD_SIZE + page->bytes.size : 0;
        if (size > 0 && more > 0 && size + more > size_max)
            break;
        size += more;
    }
    struct base_bytes garbage = {NULL, 0};
    if ((end == pages->count || TORC_MUTANT(STAGE_GARBAGE_FIRST)) &&
        cursor->garbage < pages->garbage.size) {
        size_t room = size + COLLECTION_REFERENCE_SIZE < size_max ? size_max - size
                                                                  : COLLECTION_REFERENCE_SIZE;
        size_t rest = pages->garbage.size - cursor->garbage;
        garbage = base_bytes_of(pages->garbage.data + cursor->garbage,
                                rest < room ? rest : room - room % COLLECTION_REFERENCE_SIZE);
    }
    collection_bundle_begin(value, head, garbage);
    for (; cursor->pages < end; cursor->pages++) {
        const struct router_page *page = pages->list[cursor->pages];
        if (is_sent(page))
            collection_bundle_add(value, page->number, base_builder_bytes(&page->bytes));
    }
    cursor->garbage += garbage.size;
    return end == pages->count && cursor->garbage == pages->garbage.size;
}
