#include "lib/collection/bundle.h"

#include <criterion/criterion.h>

#include "lib/collection/head.h"
#include "lib/collection/page.h"
#include "tests/lib/counting.h"

static bool is_bundle(size_t garbage_size, uint64_t number, size_t cut)
{
    static const uint8_t garbage[2 * COLLECTION_REFERENCE_SIZE];
    struct counting counting;
    struct base_builder head = base_builder_empty(counting_init(&counting)), out = head;
    struct collection_bundle bundle;
    struct base_bytes page;
    uint64_t read;
    size_t at = 0;
    collection_head_write(&(struct collection_head){BASE_TYPE_SET, .page_size = 64, .next_page = 9},
                          &head);
    collection_bundle_begin(&out, base_builder_bytes(&head), base_bytes_of(garbage, garbage_size));
    collection_bundle_add(&out, 3, base_bytes_of(NULL, 0));
    collection_bundle_add(&out, number, base_bytes_text("page"));
    bool is_read = collection_bundle_read(base_bytes_of(out.data, out.size - cut), &bundle);
    if (is_read) {
        cr_assert(bundle.head.size == head.size && bundle.garbage.size == garbage_size);
        cr_assert(collection_bundle_next(&bundle, &at, &read, &page) && read == 3 &&
                  page.size == 0);
        cr_assert(collection_bundle_next(&bundle, &at, &read, &page) && read == number);
        cr_assert(base_bytes_equal(page, base_bytes_text("page")));
        cr_assert(!collection_bundle_next(&bundle, &at, &read, &page));
    }
    base_builder_fini(&head);
    base_builder_fini(&out);
    counting_fini(&counting);
    return is_read;
}

/* A higher number could name a garbage row. */
Test(bundle, sizes_and_numbers_are_checked)
{
    cr_assert(is_bundle(0, 1, 0) && is_bundle(32, COLLECTION_PAGE_NUMBER_MAX, 0));
    cr_assert(!is_bundle(0, 0, 0) && !is_bundle(0, COLLECTION_PAGE_NUMBER_MAX + 1, 0));
    cr_assert(!is_bundle(17, 1, 0));
    for (size_t cut = 1; cut < COLLECTION_BUNDLE_PAGE_HEAD_SIZE + 4; cut++)
        cr_assert(!is_bundle(0, 1, cut));
}
