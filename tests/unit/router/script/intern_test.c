#include <stdio.h>
#include <time.h>

#include "tests/unit/router/script/engine.h"

/* Returns the processor time for making strings that differ in five bytes, after `before` others. */
static clock_t time_of(unsigned before, unsigned after)
{
    char text[256];
    snprintf(text, sizeof(text),
             "local a, b, t = ('x'):rep(%u), ('x'):rep(%u), {} "
             "for i = 10001, 30000 do t[a .. i .. b] = i end return t[a .. 12345 .. b]",
             before, after);
    clock_t began = clock();
    REPLIES(text, ":12345\r\n");
    return clock() - began;
}

/* Lua's own hash reads the last byte, and skips those before it. Strings that differ only there took
 * hundreds of times as long as others. */
Test(intern, similar_strings_take_no_longer, .timeout = 120)
{
    struct router_scripts_config config = {.memory_max = 256 << 20, .cache_size_max = 1 << 20};
    scripts = router_scripts_new(counting_init(&counting), &config);
    clock_t short_time = time_of(0, 0) + CLOCKS_PER_SEC / 100;
    cr_expect_lt(time_of(200, 1), 30 * short_time);
    cr_expect_lt(time_of(1000, 1), 30 * short_time);
    engine_close();
}

/* The collector runs all the time here, and often finds a string unused just before the script makes
 * it again. Such a string must not be freed. */
ENGINE_TEST(intern, a_string_survives_if_it_is_made_again)
{
    REPLIES("local kept = {} "
            "for i = 1, 100000 do "
            "  local slot = i % 50 "
            "  if kept[slot] and kept[slot] ~= 'name ' .. (i - 50) % 301 then return i end "
            "  kept[slot] = 'name ' .. i % 301 "
            "  local garbage = {i} "
            "end return 0",
            ":0\r\n");
}

/* Recorded from redis-server. */
ENGINE_TEST(intern, keys_of_a_table_have_the_order_of_redis)
{
    REPLIES("local t, order = {}, '' "
            "for i = 1, 9 do t[('key'):rep(i * i) .. i] = i end "
            "for _, i in pairs(t) do order = order .. i end return order",
            "$9\r\n342765198\r\n");
}
