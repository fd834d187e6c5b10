#include "lib/collection/head.h"

#include <criterion/criterion.h>
#include <string.h>

#include "tests/lib/counting.h"

/* A flat hash with pages of 2048 bytes, the id 5, the next page 6, and one item. */
static const char form[] = "\4\1\0\x08\5\0\0\0\0\0\0\0\6\0\0\0\0\0\0\0\4\0\0\0\0\0\0\0"
                           "\5\0\0\0\0\1\1fv\1\0\0\0\0";
enum { SIZE = sizeof(form) - 1 };

Test(head, has_the_stored_form)
{
    struct counting counting;
    struct base_builder out = base_builder_empty(counting_init(&counting));
    struct collection_head head;
    cr_assert(collection_head_read(base_bytes_of(form, SIZE), &head));
    cr_assert(head.type == BASE_TYPE_HASH && head.is_flat && head.page_size == 2048);
    cr_assert(head.id == 5 && head.next_page == 6 && head.size == 4 && head.roots[0].size == 5);
    head.id = 0;
    collection_head_write(&head, &out);
    collection_head_set_id(out.data, 5);
    cr_assert(base_bytes_equal(base_builder_bytes(&out), base_bytes_of(form, SIZE)));
    cr_assert_eq(collection_head_summary(base_builder_bytes(&out)),
                 base_summary(BASE_TYPE_HASH, true /* is_flat */, 28 + 4));
    base_builder_fini(&out);
    counting_fini(&counting);
}

/* Each pair is a place and a wrong byte for it. */
Test(head, other_bytes_are_refused)
{
    static const uint8_t wrong[][2] = {{0, 0},  {0, 6},  {1, 2},  {3, 0},
                                       {3, 33}, {12, 0}, {18, 1}, {28, 4}};
    struct collection_head head;
    uint8_t bytes[SIZE];
    for (size_t i = 0; i < sizeof(wrong) / sizeof(wrong[0]); i++) {
        memcpy(bytes, form, SIZE);
        bytes[wrong[i][0]] = wrong[i][1];
        cr_assert(!collection_head_read(base_bytes_of(bytes, SIZE), &head), "%zu", i);
    }
    for (size_t size = 0; size <= sizeof(form); size++)
        cr_assert_eq(collection_head_read(base_bytes_of(form, size), &head), size == SIZE);
}
