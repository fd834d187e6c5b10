#include "admin/cli/limit_options.h"

#include <criterion/criterion.h>
#include <string.h>

#include "admin/cli/report.h"
#include "admin/install/init/map.h"

enum { MIB = 1 << 20 };

/* A larger value takes the limit of requests with it, and a smaller one leaves that limit alone. */
Test(limit_options, requests_get_room_for_the_largest_value)
{
    struct wire_limits limits = admin_limits_preset;
    cr_assert_eq(
        admin_limit_options_apply(&(struct admin_limit_options){.value = 12 * MIB}, &limits), 0);
    cr_assert(limits.value_size_max == 12 * MIB && limits.request_size_max == 13 * MIB);
    cr_assert_eq(admin_limit_options_apply(&(struct admin_limit_options){.value = MIB}, &limits),
                 0);
    cr_assert(limits.key_size_max == 4096 && limits.request_size_max == 13 * MIB);
}

/* A limit of requests that was given is never raised in silence. */
Test(limit_options, limits_that_contradict_each_other_are_refused)
{
    struct wire_limits limits = admin_limits_preset;
    const struct admin_limit_options given = {.key = 100, .request = 4 * MIB};
    cr_assert_eq(admin_limit_options_apply(&given, &limits), 2);
    cr_assert_not_null(strstr(admin_said(), "1 MiB more than value_size_max"));
    cr_assert_arr_eq(&limits, &admin_limits_preset, sizeof(limits));
}
