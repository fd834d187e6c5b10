#include "router/dispatch/commands.h"

#include <criterion/criterion.h>
#include <string.h>

#include "tests/unit/router/command/plans.h"

/* Binary search and the search for subcommands need this order. A bar comes before all letters. */
Test(command_table, is_sorted_by_name)
{
    for (size_t i = 1; i < router_commands.count; i++) {
        const char *a = router_commands.rows[i - 1].name, *b = router_commands.rows[i].name;
        for (; *a != '\0' && *a == *b; a++)
            b++;
        cr_assert_lt(*a == '|' ? 1 : *a, *b == '|' ? 1 : *b, "%s", router_commands.rows[i].name);
    }
}

/* Case is ignored, and a part of the name is not enough. */
Test(command_table, finds_commands_by_name)
{
    for (size_t i = 0; i < router_commands.count; i++) {
        const struct router_command *command = &router_commands.rows[i];
        char upper[32];
        size_t size = strlen(command->name);
        for (size_t j = 0; j < size; j++)
            upper[j] = (char)(command->name[j] >= 'a' && command->name[j] <= 'z'
                                  ? command->name[j] - 'a' + 'A'
                                  : command->name[j]);
        const struct router_command *found =
            router_command_find(&router_commands, base_bytes_of(upper, size));
        cr_assert_eq(found, strchr(command->name, '|') == NULL ? command : NULL, "%s",
                     command->name);
        cr_assert_eq(router_command_find_full(&router_commands, base_bytes_of(upper, size)),
                     command);
        cr_assert_neq(router_command_find(&router_commands, base_bytes_of(upper, size - 1)),
                      command);
        cr_assert_eq(router_command_place(&router_commands, command), i);
    }
    cr_assert_null(router_command_find(&router_commands, base_bytes_text("getx")));
    cr_assert_null(router_command_find(&router_commands, base_bytes_text("")));
    cr_assert_null(router_command_find(&router_commands, base_bytes_of("get\0", 4)));
}

/* A command on collections has a row in two tables. Routers check its words by one, and shards by the other. */
Test(command_table, rows_agree_with_the_table_of_collections)
{
    for (size_t i = 0; i < router_commands.count; i++) {
        const struct router_command *command = &router_commands.rows[i];
        const struct collection_command *of = collection_command(command->collection);
        if (of == NULL)
            continue;
        cr_assert_eq(command->arity, of->arity, "%s", command->name);
        cr_assert_eq(command->plan != NULL,
                     collection_command_is(of, COLLECTION_BOUNDED) ||
                         collection_command_is(of, COLLECTION_RANGE),
                     "%s", command->name);
        cr_assert_eq((command->flags & ROUTER_FLAG_WRITE) != 0, of->effect != COLLECTION_READS,
                     "%s", command->name);
        cr_assert_eq((command->flags & ROUTER_FLAG_BLOCKING) != 0,
                     collection_command_is(of, COLLECTION_BLOCKS), "%s", command->name);
    }
}

/* Each row names one way to run the command. INFO has two, since it may have to count keys first. DUMP and
 * RESTORE have one for strings and one for collections. A container has none. */
Test(command_table, rows_have_one_handler)
{
    for (size_t i = 0; i < router_commands.count; i++) {
        const struct router_command *command = &router_commands.rows[i];
        int handlers = (command->plan != NULL) + (command->atomic != NULL) +
                       (command->begin != NULL) + (command->script != ROUTER_NO_SCRIPT) +
                       (command->computation != NULL) + (command->walk != NULL) +
                       (command->local != NULL) + (command->refusal != NULL) +
                       (command->code != NULL) +
                       (command->collection != COLLECTION_NO_COMMAND && command->plan == NULL);
        int expected = strcmp(command->name, "info") == 0 || command->needs_atomic != NULL ? 2 : 1;
        if (handlers == 0)
            cr_assert(router_command_is_container(command), "%s", command->name);
        else
            cr_assert_eq(handlers, expected, "%s", command->name);
    }
}

/* Commands on keys read or write, except WATCH. The arity includes the keys. */
Test(command_table, rows_are_consistent)
{
    for (size_t i = 0; i < router_commands.count; i++) {
        const struct router_command *command = &router_commands.rows[i];
        uint32_t access = command->flags & (ROUTER_FLAG_WRITE | ROUTER_FLAG_READONLY);
        bool on_keys =
            command->plan != NULL || command->atomic != NULL || command->computation != NULL;
        int least = command->arity < 0 ? -command->arity : command->arity;
        cr_assert_neq(command->arity, 0);
        cr_assert_lt(command->first_key, least);
        cr_assert_eq(command->first_key == 0, command->key_step == 0);
        cr_assert_neq(access, ROUTER_FLAG_WRITE | ROUTER_FLAG_READONLY);
        if (on_keys) {
            cr_assert(command->first_key > 0 || command->keys_of != NULL, "%s", command->name);
            cr_assert_neq(access, 0, "%s", command->name);
        }
        cr_assert_not_null(command->group, "%s", command->name);
        cr_assert_not_null(command->since, "%s", command->name);
        cr_assert_not_null(command->complexity, "%s", command->name);
        cr_assert_not_null(command->summary, "%s", command->name);
    }
}

static void expect_unknown(const char *words, const char *error)
{
    struct base_bytes args[PLANS_WORDS_MAX];
    struct base_builder text = base_builder_empty(base_allocator_system());
    cr_assert_null(
        router_command_find_words(&router_commands, args, plans_split(words, args), &text));
    cr_assert(base_bytes_equal(base_builder_bytes(&text), base_bytes_text(error)), "%.*s",
              (int)text.size, (const char *)text.data);
    base_builder_fini(&text);
}

/* These are the texts of redis-server 7.0.15. */
Test(command_table, errors_have_the_texts_of_redis)
{
    expect_unknown("foo", "ERR unknown command 'foo', with args beginning with: ");
    expect_unknown("foo a b", "ERR unknown command 'foo', with args beginning with: 'a' 'b' ");
    expect_unknown("Client Foo", "ERR unknown subcommand 'Foo'. Try CLIENT HELP.");
    expect_unknown("client|id", "ERR unknown command 'client|id', with args beginning with: ");
}

/* Redis shows 128 bytes of the name, and 128 bytes of all arguments. */
Test(command_table, long_unknown_commands_are_cut)
{
    char name[300] = {0};
    struct base_bytes args[3] = {base_bytes_of(name, 300), base_bytes_of(name, 100),
                                 base_bytes_of(name, 100)};
    struct base_builder text = base_builder_empty(base_allocator_system());
    memset(name, 'x', sizeof(name));
    cr_assert_null(router_command_find_words(&router_commands, args, 3, &text));
    /* The first argument takes 103 bytes, and the next one the 25 that are left. */
    cr_assert_eq(text.size,
                 strlen("ERR unknown command '', with args beginning with: ") + 128 + 103 + 28);
    base_builder_fini(&text);
}

static size_t key_count(const char *name, size_t arg_count)
{
    return router_command_key_count(router_command_find(&router_commands, base_bytes_text(name)),
                                    arg_count);
}

Test(command_table, counts_keys)
{
    cr_assert_eq(key_count("get", 2), 1);
    cr_assert_eq(key_count("mget", 4), 3);
    cr_assert_eq(key_count("mset", 5), 2);
    cr_assert_eq(key_count("set", 7), 1);
    cr_assert_eq(key_count("ping", 1), 0);
}
