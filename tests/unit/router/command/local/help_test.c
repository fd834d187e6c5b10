#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "tests/unit/router/command/replies.h"
#include "router/dispatch/commands.h"

static bool ends_with_help(const char *name)
{
    size_t size = strlen(name);
    return size > 5 && strcmp(name + size - 5, "|help") == 0;
}

/* The first line has the name of the container. */
Test(help, every_help_has_as_many_lines_as_it_announces)
{
    struct base_builder out = base_builder_empty(base_allocator_system());
    for (size_t i = 0; i < router_commands.count; i++) {
        const char *name = router_commands.rows[i].name;
        char words[32], first[32];
        long lines = 0;
        if (!ends_with_help(name))
            continue;
        size_t container = strlen(name) - 5;
        snprintf(words, sizeof(words), "%.*s HELP", (int)container, name);
        out.size = 0;
        replies_append(NULL, words, 2, &out);
        for (size_t at = 0; at < out.size; at++)
            lines += out.data[at] == '\n';
        base_builder_append(&out, base_bytes_of("", 1)); /* Ends strtol. */
        cr_assert_eq(out.data[0], '*');
        cr_assert_eq(strtol((const char *)out.data + 1, NULL, 10), lines - 1, "%s", words);
        snprintf(first, sizeof(first), "+%.*s <subcommand>", (int)container, name);
        for (size_t j = 1; j <= container; j++)
            first[j] = (char)(first[j] - 'a' + 'A');
        cr_assert_not_null(strstr((const char *)out.data, first), "%s", words);
    }
    base_builder_fini(&out);
}

/* Each subcommand has a line with its words, and an indented one below it. */
Test(help, module)
{
    replies_expect(NULL, "MODULE HELP", 2,
                   "*5\r\n"
                   "+MODULE <subcommand> [<arg> ...], with one of these subcommands:\r\n"
                   "+LIST\r\n"
                   "+    Reply with an empty list. torc has no modules.\r\n"
                   "+HELP\r\n"
                   "+    Show this list.\r\n");
}
