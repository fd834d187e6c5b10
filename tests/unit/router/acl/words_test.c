#include "router/acl/words.h"

#include <criterion/criterion.h>

#include "tests/lib/counting.h"

Test(acl_words, blanks_separate_words_and_case_is_ignored)
{
    struct base_bytes text = base_bytes_text(" \tOn  +GET\r\n"), word;
    cr_assert(acl_word_next(&text, &word) && acl_word_is(word, "on"));
    cr_assert(acl_word_next(&text, &word) && acl_word_is(word, "+get"));
    cr_assert_not(acl_word_is(word, "+ge") || acl_word_has_blank(word));
    cr_assert_not(acl_word_next(&text, &word));
    cr_assert(acl_word_has_blank(base_bytes_of("a\0b", 3)));
}

Test(acl_words, a_list_owns_its_words_and_keeps_their_order)
{
    struct counting counting;
    const struct base_allocator *allocator = counting_init(&counting);
    struct acl_list list = {0};
    for (char name[] = "a"; name[0] <= 'c'; name[0]++)
        acl_list_add(allocator, &list, (struct acl_item){.word = base_bytes_text(name)});
    acl_list_remove(allocator, &list, 0);
    cr_assert_eq(acl_list_find(&list, base_bytes_text("b")), 0);
    cr_assert_eq(acl_list_find(&list, base_bytes_text("c")), 1);
    cr_assert_eq(acl_list_find(&list, base_bytes_text("C")), list.count);
    acl_list_clear(allocator, &list);
    counting_fini(&counting);
}
