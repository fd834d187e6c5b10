#include <stdio.h>

#include "tests/unit/router/script/engine.h"

static bool is_cached(struct base_bytes sha)
{
    struct router_script *script = router_scripts_find(scripts, sha);
    bool is_found = script != NULL;
    router_script_release(script);
    return is_found;
}

static void expect_refusal(const char *text, const char *expected)
{
    struct base_builder error = base_builder_empty(&counting.allocator);
    cr_assert_null(router_scripts_load(scripts, base_bytes_text(text), &error));
    expect_bytes(base_builder_bytes(&error), expected);
    base_builder_fini(&error);
}

static void expect_access(const char *text, enum router_script_access access)
{
    struct router_script *script = load(text);
    cr_expect_eq(router_script_access(script), access, "%s", text);
    router_script_release(script);
}

/* A flush forgets the name of a script, but its holder can still run it. */
ENGINE_TEST(script, sha_finds_a_script_until_the_flush)
{
    struct trial trial = begin("return 1+1");
    cr_assert(is_cached(base_bytes_text("A27E7E8A43702b7046d4f6a7ccf5b60cef6b9bd9")));
    cr_assert(!is_cached(base_bytes_text("a27e")));
    router_script_release(load("return 1+1"));
    cr_assert_eq(router_scripts_count(scripts), 1);
    router_scripts_flush(scripts);
    cr_assert(!is_cached(router_script_sha(trial.script)));
    advance(&trial, "");
    expect_bytes(trial.step.reply, ":2\r\n");
    finish(&trial);
}

/* Generated scripts do not push out one that is in use. */
ENGINE_TEST(script, full_cache_drops_the_least_recently_used)
{
    struct router_script *used = load("return 'used'"), *unused = load("return 'unused'");
    for (int i = 0; i < 200; i++) {
        char text[32];
        snprintf(text, sizeof(text), "return %d", i);
        router_script_release(load(text));
        cr_assert(is_cached(router_script_sha(used)));
    }
    cr_assert(!is_cached(router_script_sha(unused)));
    cr_assert_leq(router_scripts_memory(scripts), CACHE_SIZE_MAX);
    router_script_release(used);
    router_script_release(unused);
}

/* The shebang is checked, and counts as a line. */
ENGINE_TEST(script, shebang_declares_access)
{
    expect_access("", ROUTER_SCRIPT_UNDECLARED);
    expect_access("#!lua flags=\n", ROUTER_SCRIPT_WRITES);
    expect_access("#!lua  flags=allow-oom,no-writes\r\n", ROUTER_SCRIPT_NO_WRITES);
    expect_part("#!lua\nerror()", "@user_script:2.");
    expect_refusal("#!lua", "ERR Invalid script shebang");
    expect_refusal("#!js\n", "ERR Unexpected engine in script shebang: #!js");
    expect_refusal("#!lua a=b\n", "ERR Unknown lua shebang option: a=b");
    expect_refusal("#!lua flags=a\n", "ERR Unexpected flag in script shebang: a");
}

/* The compiler gets no bytecode, and no text that would take it long. */
ENGINE_TEST(script, compiler_refuses_dangerous_input)
{
    expect_refusal("\033Lua", "ERR Error compiling script (new function): user_script:1: "
                              "unexpected symbol near 'char(27)'");
    expect_part("return select(2, loadstring((' '):rep(2^20 + 1)))", "more than 1048576 bytes");
    expect_part("return select(2, loadstring(('a or '):rep(10001)))", "more than 10000");
}
