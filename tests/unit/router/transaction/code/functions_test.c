#include <criterion/criterion.h>
#include <stdio.h>

#include "lib/base/key.h"
#include "tests/unit/router/with_shard.h"

#define LOAD_F                                                                                     \
    "FUNCTION LOAD \"#!lua name=l\\nredis.register_function{function_name='f', "                   \
    "flags={'no-writes'}, "                                                                        \
    "callback=function(keys, args) while args[1] do end return 1 end}\"|"

static void change(const char *lines, const char *reply)
{
    with_shard_send(0, lines);
    for (int i = 0; i < 2; i++)
        with_shard_wait(125);
    with_shard_expect(0, "", reply);
}

/* Plays another router, just before a commit. */
static void functions_delete(const struct wire_request *request)
{
    (void)request;
    with_shard.before_write = NULL;
    fixture_do_op(
        &with_shard.fixture,
        (struct wire_op){.type = WIRE_OP_DELETE,
                         .key = base_bytes_of(BASE_KEY_MARK "c\0" BASE_KEY_FUNCTIONS,
                                              BASE_KEY_HEAD_SIZE + strlen(BASE_KEY_FUNCTIONS))});
}

Test(functions, a_change_does_not_overwrite_that_of_another_router)
{
    with_shard_begin();
    change(LOAD_F, "$1|l|");
    with_shard.before_write = functions_delete;
    change("FUNCTION LOAD \"#!lua name=m\\nredis.register_function('g', function() end)\"|",
           "$1|m|");
    with_shard_expect(0, "FCALL f 0|FCALL g 0|", "-ERR Function not found|$-1|");
    with_shard_end();
}

Test(functions, a_transaction_calls_what_it_has_loaded)
{
    with_shard_begin();
    change("MULTI|FCALL f 0|" LOAD_F "FCALL_RO f 0|EXEC|",
           "+OK|+QUEUED|+QUEUED|+QUEUED|*3|-ERR Function not found|$1|l|:1|");
    with_shard_end();
}

Test(functions, resp3_has_maps_and_sets)
{
    with_shard_begin();
    change(LOAD_F, "$1|l|");
    with_shard_expect(0, "HELLO 3|", "%...");
    with_shard_expect(
        0, "FUNCTION LIST|",
        "*1|%3|$12|library_name|$1|l|$6|engine|$3|LUA|$9|functions|*1|%3|$4|name|$1|f|"
        "$11|description|_|$5|flags|~1|+no-writes|");
    with_shard_expect(0, "FUNCTION STATS|", "%2|$14|running_script|_|$7|engines|%1|$3|LUA|%2|...");
    with_shard_end();
}

Test(functions, only_function_kill_stops_a_function)
{
    with_shard_begin();
    change(LOAD_F, "$1|l|");
    with_shard_send(1, "FCALL f 0 endless|");
    for (int i = 0; i < 120; i++) {
        fixture_sleep(&with_shard.fixture, 10);
        (void)with_shard_turn();
    }
    with_shard_send(0, "SCRIPT KILL|FUNCTION STATS|");
    for (int i = 0; i < 5; i++)
        (void)with_shard_turn();
    with_shard_expect(2, "FUNCTION KILL|", "+OK|");
    with_shard_expect(1, "", "-ERR Script killed by user...");
    with_shard_expect(
        0, "",
        "-NOTBUSY No scripts in execution right now.|*4|$14|running_script|*6|$4|name|"
        "$1|f|$7|command|*4|$5|FCALL|...");
    with_shard_end();
}

/* A router runs all top levels in one turn. */
Test(functions, the_top_levels_have_a_common_limit)
{
    char line[160];
    with_shard_begin();
    for (int i = 0; i <= 10; i++) {
        (void)snprintf(line, sizeof(line),
                       "FUNCTION LOAD \"#!lua name=l%d\\nfor i = 1, 1900000 do end "
                       "redis.register_function('f%d', function() end)\"|",
                       i, i);
        change(line, i < 10 ? "$2|l..." : "-ERR too many functions...");
    }
    with_shard_end();
}
