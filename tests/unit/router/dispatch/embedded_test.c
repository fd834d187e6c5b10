/* tests/unit/router/libtorc/engine_test.c drives an embedded router. */
#include "router/dispatch/embedded.h"

#include <criterion/criterion.h>

/* Checks a command of three words, and returns its traits. */
static unsigned checked(const char *name, enum torc_status status, const char *says)
{
    const struct base_bytes words[] = {base_bytes_text(name), base_bytes_text("a"),
                                       base_bytes_text("1")};
    struct base_builder error = base_builder_empty(base_allocator_system());
    unsigned traits = 0;
    cr_assert_eq(router_embedded_check(words, 3, &error, &traits), status, "%s", name);
    *base_builder_grow(&error, 1) = '\0';
    cr_assert_not_null(strstr((const char *)error.data, says), "%s", error.data);
    base_builder_fini(&error);
    return traits;
}

/* The library needs these to tell the outcome, to end a wait, and to keep watches. */
Test(router_embedded, commands_have_traits)
{
    cr_assert_eq(checked("HGET", TORC_OK, ""), 0);
    cr_assert_eq(checked("swapdb", TORC_OK, ""), ROUTER_EMBEDDED_WRITES);
    cr_assert_eq(checked("blpop", TORC_OK, ""), ROUTER_EMBEDDED_WRITES | ROUTER_EMBEDDED_BLOCKS);
    cr_assert_eq(checked("watch", TORC_OK, ""), ROUTER_EMBEDDED_WATCHES);
}

/* A refusal says what to do instead. */
Test(router_embedded, refusals_give_advice)
{
    checked("multi", TORC_UNSUPPORTED, "torc_exec");
    checked("select", TORC_UNSUPPORTED, "options");
    checked("eval", TORC_UNSUPPORTED, "Lua");
    checked("subscribe", TORC_UNSUPPORTED, "to a router");
    checked("get", TORC_INVALID, "wrong number of arguments");
    checked("host:", TORC_INVALID, "unknown command");
}
