#include "router/command/absent.h"

#include <criterion/criterion.h>
#include <string.h>

#include "router/acl/words.h"
#include "router/dispatch/commands.h"
#include "tests/unit/router/command/plans.h"

static void expect_reason(const char *words, const char *beginning, const char *part)
{
    struct base_bytes args[PLANS_WORDS_MAX];
    struct base_builder text = base_builder_empty(base_allocator_system());
    cr_assert_null(
        router_command_find_words(&router_commands, args, plans_split(words, args), &text));
    base_builder_append(&text, base_bytes_of("", 1));
    const char *error = (const char *)text.data;
    cr_assert(strstr(error, beginning) == error && strstr(error, part) != NULL, "%s", error);
    base_builder_fini(&text);
}

/* The error begins as Redis's does, since clients probe for commands. */
Test(absent, absent_commands_say_why)
{
    expect_reason("Migrate host 1 key", "ERR unknown command 'Migrate', ", "DUMP and RESTORE");
    expect_reason("hotkeys start", "ERR unknown command 'hotkeys', ", "torc-admin hot");
    expect_reason("JSON.GET k", "ERR unknown command 'JSON.GET', ", "no modules");
    expect_reason("module LOAD x", "ERR unknown subcommand 'LOAD', ", "no modules");
    expect_reason("module|load",
                  "ERR unknown command 'module|load', with args beginning with: ", "");
    expect_reason("example.com",
                  "ERR unknown command 'example.com', with args beginning with: ", "");
    expect_reason("module loa", "ERR unknown subcommand 'loa'. Try MODULE HELP.", "");
}

Test(absent, no_command_is_present_and_absent)
{
    const struct router_absent *absent;
    for (size_t i = 0; (absent = router_absent_at(i)) != NULL; i++) {
        struct base_bytes names = base_bytes_text(absent->names), name;
        while (acl_word_next(&names, &name))
            cr_assert_null(router_command_find_full(&router_commands, name), "%.*s", (int)name.size,
                           (const char *)name.data);
    }
}
