#include "lib/base/log_recent.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>

/* However often the memory has wrapped, it has whole lines, without a gap up to the newest one. */
Test(log_recent, keeps_the_newest_whole_lines)
{
    enum { LINES = 20000 };
    struct base_builder text = base_builder_empty(base_allocator_system());
    base_log_recent_read(&text);
    cr_assert_eq(text.size, 0);
    for (int i = 0; i < LINES; i++) {
        char line[128];
        base_log_recent_add(line, (size_t)snprintf(line, sizeof(line), "line %*d", i % 97, i));
    }
    base_log_recent_read(&text);
    cr_assert(text.size > BASE_LOG_RECENT_SIZE - 128 && text.size <= BASE_LOG_RECENT_SIZE);
    *base_builder_grow(&text, 1) = '\0';
    long last = -1;
    for (char *at = (char *)text.data; *at != '\0'; at++) {
        cr_assert_arr_eq(at, "line ", 5);
        long number = strtol(at + 5, &at, 10);
        cr_assert(last == -1 || number == last + 1);
        cr_assert_eq(*at, '\n');
        last = number;
    }
    cr_assert_eq(last, LINES - 1);
    base_builder_fini(&text);
}
