#include <criterion/criterion.h>

#include "tests/unit/router/script/engine.h"

#define HEAD "#!lua name=mine\n"

static struct router_script *library_load(const char *text)
{
    return router_scripts_load_library(scripts, base_bytes_text(text));
}

static struct trial call_begin(struct router_script *library, size_t index)
{
    const struct router_script_input input = {
        .function = &router_script_library(library)->functions[index], .protocol = 2};
    return (struct trial){.script = router_script_hold(library),
                          .run = router_script_run_new(library, &input)};
}

static void expect_call(struct router_script *library, size_t index, const char *reply)
{
    struct trial trial = call_begin(library, index);
    cr_assert_eq(advance(&trial, ""), ROUTER_SCRIPT_ENDED);
    expect_bytes(trial.step.reply, reply);
    finish(&trial);
}

/* Otherwise a call that runs again after a conflict would count twice. */
ENGINE_TEST(functions, a_call_leaves_nothing_in_its_library)
{
    struct router_script *library =
        library_load(HEAD "local n = 0\n"
                          "redis.register_function('up', function() n = n + 1 return n end)\n"
                          "redis.register_function('down', function() n = n - 1 return n end)");
    expect_call(library, 0, ":1\r\n");
    expect_call(library, 0, ":1\r\n");
    expect_call(library, 1, ":-1\r\n");
    router_script_release(library);
}

/* The next run in that interpreter must have all globals. */
ENGINE_TEST(functions, an_endless_top_level_is_dropped)
{
    struct router_script *library =
        library_load(HEAD "redis.register_function('f', function() end) while true do end");
    const struct router_library *facts = router_script_library(library);
    expect_bytes(base_builder_bytes(&facts->failure),
                 "ERR Error registering functions: ERR FUNCTION LOAD timeout");
    cr_assert(facts->function_count == 0 && !facts->may_load_later);
    REPLIES("return math.abs(-1)", ":1\r\n");
    router_script_release(library);
}

ENGINE_TEST(functions, a_library_that_lacked_memory_is_loaded_again)
{
    static const char text[] = HEAD "local s = ('x'):rep(8000000)";
    struct router_script *first = library_load(text), *second = library_load(text);
    cr_assert(router_script_library(first)->may_load_later && first != second);
    router_script_release(first);
    router_script_release(second);
}

ENGINE_TEST(functions, a_library_has_at_most_1024_functions)
{
    struct router_script *library =
        library_load(HEAD "for i = 1, 1025 do redis.register_function(i, function() end) end");
    expect_bytes(base_builder_bytes(&router_script_library(library)->failure),
                 "ERR Error registering functions: ERR a library may have at most 1024 functions");
    router_script_release(library);
}

/* Valkey's manual teaches this name. */
ENGINE_TEST(functions, server_is_another_name_for_redis)
{
    struct router_script *library = library_load(
        HEAD "server.register_function('f', function() return server.status_reply('hi') end)");
    expect_call(library, 0, "+hi\r\n");
    router_script_release(library);
    REPLIES("return server == redis", ":1\r\n");
}
