#include "router/command/key/plan.h"

#include <criterion/criterion.h>

#include "router/command/key/empty_key.h"
#include "tests/lib/counting.h"
#include "tests/unit/router/command/plans.h"

/* The error names the limit, whichever of the keys or values is too large. */
Test(plan, large_keys_and_values_are_refused)
{
    plans_expect("append 123456789 v",
                 "ERR key is too large: 9 bytes, the limit key_size_max is 8");
    plans_expect("mset a 1 123456789 2",
                 "ERR key is too large: 9 bytes, the limit key_size_max is 8");
    plans_expect("bitop or 123456789 a",
                 "ERR key is too large: 9 bytes, the limit key_size_max is 8");
    plans_expect("bitfield 123456789 set u8 0 1",
                 "ERR key is too large: 9 bytes, the limit key_size_max is 8");
    plans_expect("set a 12345678901234567",
                 "ERR value is too large: 17 bytes, the limit value_size_max is 16");
    plans_expect("mset a 1 b 12345678901234567",
                 "ERR value is too large: 17 bytes, the limit value_size_max is 16");
}

/* Fails unless this is the reply to a command with a key that is too long. "asked" stands for a
 * request to a node. */
static void expect_miss(const char *words, const char *text)
{
    static const struct wire_limits limits = {8, 16, 4096};
    struct base_bytes args[PLANS_WORDS_MAX];
    struct wire_result result;
    struct router_plan plan;
    struct base_builder error = base_builder_empty(base_allocator_system());
    router_plan_function *function;
    size_t count = plans_split(words, args);
    const struct router_command *command = plans_command(args, count, &function);
    cr_assert(router_plan_make(command, function, args, count, &limits, &plan, &error), "%s",
              words);
    struct wire_op op = router_plan_op(&plan, args, 0);
    if (router_plan_misses(&plan, &op, &result))
        plans_expect_reply(words, result, text);
    else
        cr_assert_str_eq(text, "asked", "%s", words);
    base_builder_fini(&error);
}

/* A key above key_size_max cannot have been written, so the replies are those for absent keys. */
Test(plan, too_long_keys_are_absent)
{
    static const char *const replies[][2] = {
        {"get 123456789", "$-1\r\n"},
        {"getdel 123456789", "$-1\r\n"},
        {"getex 123456789 EX 9", "$-1\r\n"},
        {"getrange 123456789 0 1", "$0\r\n\r\n"},
        {"strlen 123456789", ":0\r\n"},
        {"exists 123456789", ":0\r\n"},
        {"del 123456789", ":0\r\n"},
        {"touch 123456789", ":0\r\n"},
        {"type 123456789", "+none\r\n"},
        {"ttl 123456789", ":-2\r\n"},
        {"pexpiretime 123456789", ":-2\r\n"},
        {"expire 123456789 9", ":0\r\n"},
        {"persist 123456789", ":0\r\n"},
        {"getbit 123456789 7", ":0\r\n"},
        {"bitcount 123456789", ":0\r\n"},
        {"bitpos 123456789 1", ":-1\r\n"},
        {"bitpos 123456789 0", ":0\r\n"},
        {"dump 123456789", "$-1\r\n"},
        {"get 12345678", "asked"},
    };
    for (size_t i = 0; i < sizeof(replies) / sizeof(replies[0]); i++)
        expect_miss(replies[i][0], replies[i][1]);
}

/* The nodes are asked only for the other keys. */
Test(plan, too_long_keys_may_be_among_several)
{
    struct wire_result result;
    plans_expect("mget a 123456789", "GET a; GET 123456789");
    plans_expect("del 123456789 a", "DELETE 123456789; DELETE a");
    plans_expect("lcs a 123456789", "GET a; GET 123456789");
    plans_expect("bitop or a 123456789", "GET a; GET 123456789");
    plans_expect("bitfield 123456789 get u8 0", "GET 123456789");
    struct router_plan plan = {.key_size_max = 8};
    struct wire_op op = {.type = WIRE_OP_GET, .key = base_bytes_text("12345678")};
    cr_assert_not(router_plan_misses(&plan, &op, &result));
    op.key = base_bytes_text("123456789");
    cr_assert(router_plan_misses(&plan, &op, &result));
}

static bool make(const char *name, const struct base_bytes *args, size_t count,
                 struct router_plan *ret_plan)
{
    static const struct wire_limits guess = {8, 16, 0};
    struct base_builder error = base_builder_empty(base_allocator_system());
    const struct router_command *command = router_command_find(base_bytes_text(name));
    bool made = router_plan_make(command, command->plan, args, count, &guess, ret_plan, &error);
    base_builder_fini(&error);
    return made;
}

/* Without a map the router only guesses the limit. So it sends reads of longer keys to the nodes,
 * as far as an operation has room for the key. Writing such a key is an error. */
Test(plan, without_a_map_the_nodes_decide_about_long_keys)
{
    static uint8_t zeros[ROUTER_KEY_SIZE_MOST + 1];
    struct base_bytes get[] = {base_bytes_text("get"), base_bytes_text("123456789")};
    struct base_bytes append[] = {base_bytes_text("append"), get[1], get[1]};
    struct wire_result result;
    struct router_plan plan;
    cr_assert(make("get", get, 2, &plan));
    cr_assert_not(router_plan_misses(&plan, &plan.op, &result));
    cr_assert_eq(router_plan_absent(&plan)->kind, WIRE_RESULT_NIL);
    get[1] = base_bytes_of(zeros, sizeof(zeros));
    cr_assert(make("get", get, 2, &plan));
    cr_assert(router_plan_misses(&plan, &plan.op, &result));
    cr_assert_not(make("append", append, 3, &plan));
    append[1] = base_bytes_text("a");
    cr_assert(make("append", append, 3, &plan));
    cr_assert_null(router_plan_absent(&plan));
}
