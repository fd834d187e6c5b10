#include "lib/base/conditions.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

static struct base_conditions conditions = {.delay_ms = 3000};

/* Notes subject i + 1 for each character: 'y' holds, 'n' does not, '-' is not noted. Returns the news. */
static const char *look(unsigned second, const char *states)
{
    static char text[512];
    size_t size = 0;
    for (uint32_t i = 0; states[i] != '\0'; i++) {
        if (states[i] != '-')
            base_conditions_note(&conditions, i + 1, states[i] == 'y', 0, second * UINT64_C(1000));
    }
    text[0] = '\0';
    for (struct base_news news; base_conditions_news(&conditions, second * UINT64_C(1000), &news);)
        size += (size_t)snprintf(text + size, sizeof(text) - size, "%s %s (%u) %us;",
                                 news.has_ended ? "ended" : "holds", news.ids, news.count,
                                 news.seconds);
    return text;
}

Test(conditions, start_reminder_and_end)
{
    cr_assert_str_eq(look(10, "yny"), "");
    cr_assert_str_eq(look(13, "yny"), "holds 1,3 (2) 3s;");
    cr_assert_str_eq(look(70, "yyy"), "");
    cr_assert_str_eq(look(73, "yyn"), "ended 3 (1) 63s;holds 2 (1) 3s;holds 1 (1) 63s;");
    cr_assert(base_conditions_hold(&conditions, 2) && !base_conditions_hold(&conditions, 3));
    cr_assert_str_eq(look(74, "nnn"), "ended 1,2 (2) 64s;");
    cr_assert_eq(conditions.count, 0);
    base_conditions_fini(&conditions);
}

Test(conditions, a_short_one_and_a_removed_subject_have_no_end)
{
    cr_assert_str_eq(look(1, "yy"), "");
    cr_assert_str_eq(look(2, "ny"), "");
    cr_assert_str_eq(look(4, "yy"), "holds 2 (1) 3s;");
    cr_assert_str_eq(look(5, "n-"), "");
    cr_assert_str_eq(look(6, "nn"), "");
    base_conditions_fini(&conditions);
}

Test(conditions, many_subjects_share_a_short_line)
{
    char states[1001] = "";
    memset(states, 'y', 1000);
    (void)look(1, states);
    cr_assert_str_eq(look(4, states),
                     "holds 1,2,3,4,5,6,7,8,9,10,11,12,13,14,15,16,... (1000) 3s;");
    base_conditions_fini(&conditions);
}
