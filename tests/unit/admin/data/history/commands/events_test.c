#include "admin/data/history/commands/events.h"

#include <criterion/criterion.h>

static char text[1024];

static const char *set_of(const char *value, size_t size)
{
    FILE *out = fmemopen(text, sizeof(text), "w");
    admin_event_key_write(out, 7, 1, base_bytes_text("k"),
                          &(struct move_row){.present = true, .value = base_bytes_of(value, size)});
    fclose(out);
    return strstr(text, "\"value");
}

/* Overlong forms and surrogates are no UTF-8. */
Test(admin_history_events, only_valid_text_comes_as_text)
{
    cr_assert_str_eq(set_of("\"\xc3\xa9\n", 4), "\"value\":\"\\\"\xc3\xa9\\n\"}\n");
    cr_assert_str_eq(set_of(NULL, 0), "\"value\":\"\"}\n");
    cr_assert_str_eq(set_of("", 1), "\"value_base64\":\"AA==\"}\n");
    cr_assert_str_eq(set_of("\xc0\x80", 2), "\"value_base64\":\"wIA=\"}\n");
    cr_assert_str_eq(set_of("\xed\xa0\x80", 3), "\"value_base64\":\"7aCA\"}\n");
}

/* Several swaps within a point become as few as are needed. */
Test(admin_history_events, swaps_lead_to_the_new_table)
{
    struct shard_database_table from = {.count = 0};
    shard_database_table_swap(&from, 0, 9);
    struct shard_database_table to = from;
    shard_database_table_swap(&to, 5, 6);
    shard_database_table_swap(&to, 0, 1);
    shard_database_table_swap(&to, 1, 255);
    shard_database_table_swap(&to, 5, 6);
    FILE *out = fmemopen(text, sizeof(text), "w");
    admin_event_swaps_write(out, 7, from, &to);
    fclose(out);
    cr_assert_str_eq(text, "{\"event\":\"swap\",\"point\":7,\"databases\":[0,1]}\n"
                           "{\"event\":\"swap\",\"point\":7,\"databases\":[1,255]}\n");
}

/* Any other text is left to the reader of numbers and times. */
Test(admin_history_events, only_a_whole_cursor_is_one)
{
    uint64_t point, cut;
    cr_assert(admin_event_cursor_read("81_f0000000000000a1", &point, &cut));
    cr_assert(point == 81 && cut == 0xf0000000000000a1);
    const char *others[] = {"",
                            "81",
                            "81_",
                            "81_f0",
                            "0_f0000000000000a1",
                            "81_f0000000000000a1x",
                            "1000000000000_f0000000000000a1"};
    for (size_t i = 0; i < sizeof(others) / sizeof(others[0]); i++)
        cr_assert_not(admin_event_cursor_read(others[i], &point, &cut), "%s", others[i]);
}
