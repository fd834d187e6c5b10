#include "lib/collection/reply.h"

#include <criterion/criterion.h>

#include "tests/lib/counting.h"
#include "tests/unit/lib/collection/lines.h"

/* Request records keep replies, so their bytes are part of the format. */
static const char form[] = "*\4\0\0\0i\xfe\xff\xff\xff\xff\xff\xff\xff"
                           "d\xbf\xf8\0\0\0\0\0\0b\2\0\0\0hin";

Test(reply, has_the_stored_form)
{
    const struct collection_part parts[] = {{.kind = COLLECTION_ARRAY},
                                            {COLLECTION_INTEGER, .number = -2},
                                            {COLLECTION_SCORE, .score = 1.5},
                                            {COLLECTION_BULK, .text = base_bytes_text("hi")},
                                            {.kind = COLLECTION_NULL}};
    struct counting counting;
    struct base_builder reply = base_builder_empty(counting_init(&counting));
    for (size_t i = 0; i < sizeof(parts) / sizeof(parts[0]); i++)
        collection_part_append(&reply, parts[i]);
    collection_part_recount(&reply, 0, 4);
    cr_assert(base_bytes_equal(base_builder_bytes(&reply), base_bytes_of(form, sizeof(form) - 1)));
    cr_assert_str_eq(line_of_reply(base_builder_bytes(&reply)), "*4 i-2 d1.5 hi n");
    base_builder_fini(&reply);
    counting_fini(&counting);
}

/* The byte behind the form is a zero, which is no kind. */
Test(reply, a_walk_stops_before_what_is_no_part)
{
    struct collection_part part;
    for (size_t size = 0; size <= sizeof(form); size++) {
        size_t at = 0, end = size < 5 ? 0 : size < 14 ? 5 : size < 23 ? 14 : size < 30 ? 23 : 30;
        while (collection_part_next(base_bytes_of(form, size), &at, &part))
            continue;
        cr_assert_eq(at, end + (size > 30));
    }
}
