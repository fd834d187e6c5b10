#include "admin/change/balance/wish.h"

#include <criterion/criterion.h>
#include <string.h>

#include "admin/cli/report.h"

#define WISH(...) ((struct admin_balance_wish){__VA_ARGS__})

static struct cluster_balancing balancing;

static void apply(struct admin_balance_wish wish)
{
    cr_assert_eq(admin_balance_wish_read(&wish), 0, "%s", admin_said());
    cr_assert(admin_balance_wish_changes(&wish));
    admin_balance_wish_apply(&wish, &balancing);
}

static void refuse(struct admin_balance_wish wish, const char *words)
{
    cr_assert_eq(admin_balance_wish_read(&wish), 2);
    cr_assert_not_null(strstr(admin_said(), words), "%s", admin_said());
}

Test(balance_wish, settings_that_are_not_given_stay)
{
    struct cluster_auto_balance expected = {CLUSTER_AUTO_ON, 20,      90000,
                                            1 << 20,         22 * 60, 6 * 60 + 5};
    apply(WISH(.action = "on", .tolerance_percent = 20, .after_ms = 90000, .throttle = "1MiB",
               .window = "22:00-6:05"));
    cr_assert(cluster_auto_balance_equal(&balancing.automatic, &expected) && !balancing.is_chosen);
    apply(WISH(.by = "load"));
    cr_assert(cluster_auto_balance_equal(&balancing.automatic, &expected));
    apply(WISH(.action = "off", .throttle = "auto", .window = "always"));
    expected = (struct cluster_auto_balance){.tolerance_percent = 20, .after_ms = 90000};
    cr_assert(cluster_auto_balance_equal(&balancing.automatic, &expected));
    cr_assert(balancing.is_chosen && balancing.by == CLUSTER_BY_LOAD);
}

Test(balance_wish, a_window_may_end_at_midnight)
{
    apply(WISH(.window = "18:00-24:00"));
    cr_assert(balancing.automatic.window_from_minute == 18 * 60 &&
              balancing.automatic.window_to_minute == 0);
}

Test(balance_wish, show_changes_nothing)
{
    struct admin_balance_wish wish = {.action = "show"};
    cr_assert(admin_balance_wish_read(&wish) == 0 && !admin_balance_wish_changes(&wish));
    refuse(WISH(.action = "show", .after_ms = 3600000), "'show' changes nothing");
}

Test(balance_wish, wrong_words_are_refused_with_the_right_ones)
{
    static const char *const windows[] = {
        "22-06",     "22:00",    "22:00-",     "1:00-1:00",     "24:00-01:00", "22:00-24:01",
        "1:60-2:00", "1:0-2:00", "1:000-2:00", "1:00-2:00 UTC", "100:00-2:00", "-1:00-2:00"};
    for (size_t i = 0; i < sizeof(windows) / sizeof(windows[0]); i++)
        refuse(WISH(.window = windows[i]), "such as 22:00-06:00");
    refuse(WISH(.action = "now"), "show, on, recommend or off");
    refuse(WISH(.by = "unknown"), "size, load or vnodes");
    refuse(WISH(.throttle = "fast"), "such as 50MiB");
}
