#include "router/command/key/executor.h"

#include <criterion/criterion.h>

#include "router/command/command_int.h"
#include "router/resp/empty_key.h"
#include "router/dispatch/commands.h"
#include "tests/unit/router/command/plans.h"

static struct router_command_state state;
static struct router router = {.command_state = &state};

static const struct wire_result *first_known(const struct router_plan *plan,
                                             const struct base_bytes *args)
{
    struct router_step step;
    cr_assert(router_steps_next(&(struct router_steps){&router, plan, args, 0, 0}, &step));
    return step.known;
}

/* Fails unless this is the reply to a command with a key that is too long. "asked" stands for a
 * request to a node. */
static void expect_miss(const char *words, const char *text)
{
    static const struct wire_limits limits = {8, 16, 4096};
    struct base_bytes args[PLANS_WORDS_MAX];
    struct router_plan plan;
    struct base_builder error = base_builder_empty(base_allocator_system());
    router_plan_function *function;
    size_t count = plans_split(words, args);
    const struct router_command *command = plans_command(args, count, &function);
    cr_assert(router_plan_make(command, function, args, count, &limits, &plan, &error), "%s",
              words);
    const struct wire_result *known = first_known(&plan, args);
    if (known != NULL)
        plans_expect_reply(words, *known, text);
    else
        cr_assert_str_eq(text, "asked", "%s", words);
    base_builder_fini(&error);
}

/* A key above key_size_max cannot have been written, so the replies are those for absent keys. */
Test(executor, too_long_keys_are_absent)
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

static bool make(const char *name, const struct base_bytes *args, size_t count,
                 struct router_plan *ret_plan)
{
    static const struct wire_limits guess = {8, 16, 0};
    struct base_builder error = base_builder_empty(base_allocator_system());
    const struct router_command *command =
        router_command_find(&router_commands, base_bytes_text(name));
    bool made = router_plan_make(command, command->plan, args, count, &guess, ret_plan, &error);
    base_builder_fini(&error);
    return made;
}

/* Without a map the router only guesses the limit. So it sends reads of longer keys to the nodes,
 * as far as an operation has room for the key. Writing such a key is an error. */
Test(executor, without_a_map_the_nodes_decide_about_long_keys)
{
    static uint8_t zeros[ROUTER_KEY_SIZE_MOST + 1];
    struct base_bytes get[] = {base_bytes_text("get"), base_bytes_text("123456789")};
    struct base_bytes append[] = {base_bytes_text("append"), get[1], get[1]};
    struct router_plan plan;
    cr_assert(make("get", get, 2, &plan));
    cr_assert_null(first_known(&plan, get));
    cr_assert_eq(router_steps_absent(&plan)->kind, WIRE_RESULT_NIL);
    get[1] = base_bytes_of(zeros, sizeof(zeros));
    cr_assert(make("get", get, 2, &plan));
    cr_assert_not_null(first_known(&plan, get));
    cr_assert_not(make("append", append, 3, &plan));
    append[1] = base_bytes_text("a");
    cr_assert(make("append", append, 3, &plan));
    cr_assert_null(router_steps_absent(&plan));
}

Test(executor, checks_come_first_and_keys_are_in_their_database)
{
    struct base_bytes args[PLANS_WORDS_MAX];
    struct router_plan plan;
    struct router_step step;
    state.key = base_builder_empty(base_allocator_system());
    cr_assert(make("msetnx", args, plans_split("msetnx a 1 b 2", args), &plan));
    struct router_steps steps = {&router, &plan, args, 3 /* database */, 0};
    for (size_t i = 0; i < 4; i++) {
        cr_assert(router_steps_next(&steps, &step));
        cr_assert_eq(step.op.type, i < 2 ? WIRE_OP_CHECK : WIRE_OP_PUT);
        cr_assert_eq(step.op.condition, i < 2 ? WIRE_IF_ABSENT : WIRE_IF_ALWAYS);
        cr_assert_eq(step.key_index, i % 2);
        cr_assert_eq(base_key_read(step.op.key).database, 3);
        cr_assert(base_bytes_equal(base_key_read(step.op.key).name, args[1 + i % 2 * 2]));
    }
    cr_assert_not(router_steps_next(&steps, &step));
    base_builder_fini(&state.key);
}

Test(executor, several_keys_have_one_reply)
{
    const struct wire_result value = {.kind = WIRE_RESULT_BYTES, .bytes = base_bytes_text("v")};
    const struct wire_result one = {.kind = WIRE_RESULT_INTEGER, .number = 1};
    const struct wire_result ok = {.kind = WIRE_RESULT_OK};
    plans_expect_reply("mget a b", value, "*2\r\n$1\r\nv\r\n$1\r\nv\r\n");
    plans_expect_reply("del a b c", one, ":3\r\n");
    plans_expect_reply("mset a 1 b 2", ok, "+OK\r\n");
    plans_expect_reply("msetnx a 1", ok, ":1\r\n");
    plans_expect_reply("msetnx a 1 b 2", ok, ":1\r\n");
}
