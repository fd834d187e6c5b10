#include "lib/base/settings_list.h"

#include <criterion/criterion.h>
#include <signal.h>

#include "lib/base/settings.h"

/* clang-format off */
#define LIST(DRIVER, CORE)                                                                         \
    CORE(uint32_t, narrow, "narrow", SIZE, 1, UINT32_MAX, "1KiB", "It has 32 bits.")               \
    CORE(uint32_t, next, "next", INTEGER, 0, 9, "7", "It lies behind the first.")                  \
    DRIVER(char *, text, "a.text", STRING, 0, 0, "x", "Only the driver has it.")                   \
    CORE(uint64_t, wide, "wide", SIZE, 0, UINT64_MAX, "1TiB", "It has 64 bits.")
/* clang-format on */

struct driver {
    LIST(BASE_SETTING_FIELD, BASE_SETTING_FIELD)
};

struct core {
    LIST(BASE_SETTING_SKIP, BASE_SETTING_FIELD)
};

#define BASE_SETTING_TARGET struct driver

Test(settings_list, a_value_reaches_the_core_and_leaves_its_neighbour_alone)
{
    static const struct base_settings_item items[] = {LIST(BASE_SETTING_ITEM, BASE_SETTING_ITEM)};
    struct driver driver = {0}, *from = &driver;
    struct core core = {0}, *to = &core;
    struct base_settings_error error;
    char text[BASE_SETTINGS_NUMBER_SIZE];
    struct base_settings *settings = base_settings_new(items, 4, &driver);
    cr_assert_eq(base_settings_set(settings, "narrow=3GiB", &error), TORC_OK);
    cr_assert_eq(base_settings_set(settings, "narrow=4GiB", &error), TORC_MALFORMED);
    cr_assert_str_eq(base_settings_value(settings, 0, text, sizeof(text)), "3GiB");
    LIST(BASE_SETTING_SKIP, BASE_SETTING_COPY)
    cr_assert_eq(core.narrow, UINT32_C(3) << 30);
    cr_assert_eq(core.next, 7);
    cr_assert_eq(core.wide, UINT64_C(1) << 40);
    base_settings_free(settings);
}

Test(settings_list, a_field_that_is_too_small_for_the_range_is_a_bug, .signal = SIGABRT)
{
    static const struct base_settings_item item[] = {
        BASE_SETTING_ITEM(uint32_t, narrow, "narrow", SIZE, 0, UINT64_C(1) << 32, "0", "")};
    struct driver driver = {0};
    base_settings_free(base_settings_new(item, 1, &driver));
}
