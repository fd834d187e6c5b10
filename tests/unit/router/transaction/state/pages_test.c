#include "router/transaction/state/pages.h"

#include "lib/collection/commands/call.h"
#include "lib/collection/words.h"
#include "tests/lib/counting.h"
#include "tests/lib/test_body.h"

static struct counting counting;
static struct router_pages *pages;
static struct base_builder buffer;

static void set_up(void)
{
    pages = router_pages_new(counting_init(&counting));
    buffer = base_builder_empty(&counting.allocator);
}

static void tear_down(void)
{
    router_pages_free(pages);
    base_builder_fini(&buffer);
    counting_fini(&counting);
}

static void give(void (*take)(struct router_pages *, const struct collection_bundle *),
                 uint64_t number, const char *page)
{
    buffer.size = 0;
    collection_bundle_add(&buffer, number, base_bytes_text(page));
    take(pages, &(struct collection_bundle){.pages = base_builder_bytes(&buffer)});
}

static struct collection_fetch ask(void)
{
    struct collection_fetch fetch = {.numbers = {NULL, 0}};
    buffer.size = 0;
    router_pages_ask(pages, &buffer);
    cr_assert(buffer.size == 0 || collection_fetch_read(base_builder_bytes(&buffer), &fetch));
    return fetch;
}

TEST_BODY(pages, a_page_is_asked_for_until_it_comes, set_up, tear_down)
{
    struct base_bytes page;
    for (uint64_t number = 1; number <= 3; number++)
        cr_assert_eq(router_pages_get(pages, number, 3 << 20, &page), TORC_IO);
    pages->trial_id = COLLECTION_LLEN;
    struct collection_fetch fetch = ask();
    cr_assert(fetch.numbers.size == 16 && fetch.trial.id == COLLECTION_LLEN);
    give(router_pages_fill, 1, "one");
    give(router_pages_fill, 2, "");
    fetch = ask();
    cr_assert(fetch.numbers.size == 8 && base_get_le64(fetch.numbers.data) == 3 &&
              fetch.trial.id == 0);
    cr_assert(router_pages_get(pages, 1, 0, &page) == TORC_OK && page.size == 3);
    cr_assert_eq(router_pages_get(pages, 2, 0, &page), TORC_DAMAGED);
    cr_assert_eq(pages->wanted_count, 1);
}

/* A trial may bring a page again that the batch has changed. A page that began and ended in the batch is
 * not sent. */
TEST_BODY(pages, a_store_has_exactly_the_changes, set_up, tear_down)
{
    struct collection_bundle bundle = {.head = {NULL, 0}};
    struct base_bytes page;
    uint64_t number;
    size_t at = 0;
    for (number = 1; number <= 3; number++)
        give(router_pages_fill, number, "stored");
    give(router_pages_change, 1, "new");
    give(router_pages_change, 2, "");
    give(router_pages_change, 4, "short-lived");
    give(router_pages_change, 4, "");
    give(router_pages_fill, 1, "stored");
    give(router_pages_fill, 2, "stored");
    buffer.size = 0;
    cr_assert(router_pages_write(pages, bundle.head, SIZE_MAX, &(struct router_pages_cursor){0, 0},
                                 &buffer));
    base_builder_consume(&buffer, (size_t)2 * COLLECTION_WORD_HEAD_SIZE);
    bundle.pages = base_builder_bytes(&buffer);
    cr_assert(collection_bundle_next(&bundle, &at, &number, &page) && number == 1 &&
              page.size == 3);
    cr_assert(collection_bundle_next(&bundle, &at, &number, &page) && number == 2 &&
              page.size == 0);
    cr_assert_eq(at, buffer.size);
}
