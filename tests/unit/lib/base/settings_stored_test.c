#include "lib/base/settings_stored.h"

#include <criterion/criterion.h>

#include "lib/base/settings_list.h"

struct target {
    uint64_t low, middle, high;
};

#define BASE_SETTING_TARGET struct target
/* clang-format off */
static const struct base_settings_item items[] = {
    BASE_SETTING_ITEM(uint64_t, low, "low", DURATION, 0, 9000, "1s", "", BASE_STORED_AT_ONCE)
    BASE_SETTING_ITEM(uint64_t, middle, "middle", DURATION, 0, 9000, "2s", "", BASE_STORED_AT_ONCE)
    BASE_SETTING_ITEM(uint64_t, high, "high", DURATION, 0, 9000, "3s", "")};
/* clang-format on */

static void relate(const struct base_settings *settings, const void *context,
                   struct base_settings_error *flaws)
{
    const struct target *target = context;
    if (target->low > target->middle)
        base_settings_flaw(settings, flaws, "low", "middle", "is too high");
    if (target->middle > target->high)
        base_settings_flaw(settings, flaws, "middle", "high", "is too high");
}

/* `low` fits the stored `middle`, but not the default to which that returns. */
Test(settings_stored, a_dropped_value_takes_those_along_that_relied_on_it)
{
    struct target target;
    struct base_settings_outcome outcomes[3];
    struct base_settings *settings = base_settings_new(items, 3, &target);
    base_settings_store_with(settings, sizeof(target), relate);
    base_settings_take_stored(settings, (const char *[]){"3s", "3s", NULL}, false, outcomes);
    cr_assert(target.low == 3000 && outcomes[0].changed);
    base_settings_take_stored(settings, (const char *[]){"3s", "4s", NULL}, false, outcomes);
    cr_assert(target.low == 1000 && target.middle == 2000);
    cr_assert_str_eq(outcomes[0].refusal, "low (3s) is too high");
    cr_assert_str_eq(outcomes[1].refusal, "middle (4s) is too high");
    base_settings_free(settings);
}

Test(settings_stored, a_value_has_one_spelling)
{
    struct target target;
    struct base_settings_error error;
    char text[BASE_SETTINGS_STORED_SIZE];
    struct base_settings *settings = base_settings_new(items, 3, &target);
    cr_assert(base_settings_spell(settings, 0, "2000 MS", text));
    cr_assert_str_eq(text, "2s");
    cr_assert_not(base_settings_spell(settings, 0, "10s", text));
    cr_assert_eq(base_settings_set(settings, "low=1000ms", &error), TORC_OK);
    cr_assert(base_settings_has_default(settings, 0));
    base_settings_free(settings);
}
