#include "lib/collection/bundle.h"

#include "lib/collection/head.h"
#include "lib/collection/page.h"
#include "lib/collection/words.h"

void collection_bundle_begin(struct base_builder *out, struct base_bytes head,
                             struct base_bytes garbage)
{
    collection_word_append(out, head);
    collection_word_append(out, garbage);
}

void collection_bundle_add(struct base_builder *out, uint64_t number, struct base_bytes page)
{
    base_put_le64(base_builder_grow(out, sizeof(number)), number);
    collection_word_append(out, page);
}

bool collection_bundle_next(const struct collection_bundle *bundle, size_t *cursor,
                            uint64_t *ret_number, struct base_bytes *ret_page)
{
    if (bundle->pages.size - *cursor < COLLECTION_BUNDLE_PAGE_HEAD_SIZE)
        return false;
    uint64_t number = base_get_le64(bundle->pages.data + *cursor);
    size_t at = *cursor + sizeof(number);
    if (number == 0 || number > COLLECTION_PAGE_NUMBER_MAX ||
        !collection_word_next(bundle->pages, &at, ret_page))
        return false;
    *ret_number = number;
    *cursor = at;
    return true;
}

bool collection_bundle_read(struct base_bytes bytes, struct collection_bundle *ret_bundle)
{
    struct collection_bundle bundle;
    struct collection_head head;
    struct base_bytes page;
    uint64_t number;
    size_t at = 0;
    if (!collection_word_next(bytes, &at, &bundle.head) ||
        !collection_word_next(bytes, &at, &bundle.garbage) ||
        bundle.garbage.size % COLLECTION_REFERENCE_SIZE != 0 ||
        !collection_head_read(bundle.head, &head))
        return false;
    bundle.pages = base_bytes_of(bytes.data + at, bytes.size - at);
    for (at = 0; collection_bundle_next(&bundle, &at, &number, &page);)
        continue;
    if (at != bundle.pages.size)
        return false;
    *ret_bundle = bundle;
    return true;
}

struct collection_bundle collection_bundle_reread(struct base_bytes bytes)
{
    struct collection_bundle bundle = {.head = {NULL, 0}};
    size_t at = 0;
    (void)collection_word_next(bytes, &at, &bundle.head);
    (void)collection_word_next(bytes, &at, &bundle.garbage);
    bundle.pages = base_bytes_of(bytes.data + at, bytes.size - at);
    return bundle;
}
