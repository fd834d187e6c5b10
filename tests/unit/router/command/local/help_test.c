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

/* This is the reply of redis-server 7.0.15 without the subcommands that torc does not have. */
Test(help, memory)
{
    replies_expect(NULL, "MEMORY HELP", 2,
                   "*10\r\n"
                   "+MEMORY <subcommand> [<arg> [value] [opt] ...]. Subcommands are:\r\n"
                   "+DOCTOR\r\n"
                   "+    Return memory problems reports.\r\n"
                   "+STATS\r\n"
                   "+    Return information about the memory usage of the server.\r\n"
                   "+USAGE <key> [SAMPLES <count>]\r\n"
                   "+    Return memory in bytes used by <key> and its value. Nested values are\r\n"
                   "+    sampled up to <count> times (default: 5, 0 means sample all).\r\n"
                   "+HELP\r\n"
                   "+    Prints this help.\r\n");
}
