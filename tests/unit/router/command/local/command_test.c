#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "tests/lib/counting.h"
#include "tests/unit/router/command/replies.h"

/* Returns the end of the reply that begins at `at`. */
static size_t skip_reply(struct base_bytes bytes, size_t at)
{
    char type = (char)bytes.data[at];
    long count = strtol((const char *)bytes.data + at + 1, NULL, 10);
    const uint8_t *end = memchr(bytes.data + at, '\n', bytes.size - at);
    cr_assert_not_null(end);
    at = (size_t)(end - bytes.data) + 1;
    if (type == '$' && count >= 0)
        return at + (size_t)count + 2;
    if (type == '*' || type == '~' || type == '%') {
        for (long left = type == '%' ? 2 * count : count; left > 0; left--)
            at = skip_reply(bytes, at);
    }
    return at;
}

/* Every list in a reply has as many items as it announces. */
Test(local_command, replies_are_whole)
{
    static const char *const commands[] = {
        "COMMAND",
        "COMMAND COUNT",
        "COMMAND INFO",
        "COMMAND INFO get nosuch client config|get",
        "COMMAND DOCS",
        "COMMAND DOCS get nosuch client",
        "COMMAND LIST",
        "COMMAND LIST FILTERBY MODULE x",
        "COMMAND LIST FILTERBY ACLCAT connection",
        "COMMAND LIST FILTERBY PATTERN c*",
        "COMMAND LIST FILTERBY x y",
        "COMMAND GETKEYSANDFLAGS mset a 1 b 2",
        "COMMAND GETKEYSANDFLAGS ping x",
        "COMMAND GETKEYSANDFLAGS object encoding a",
        "COMMAND GETKEYS mget a b",
        "COMMAND GETKEYS ping x",
        "COMMAND GETKEYS nosuch x",
        "COMMAND GETKEYS get a b",
        "COMMAND GETKEYS object encoding a",
        "COMMAND GETKEYS object nosuch a",
    };
    struct counting counting;
    struct base_builder out = base_builder_empty(counting_init(&counting));
    for (size_t i = 0; i < sizeof(commands) / sizeof(commands[0]); i++) {
        for (unsigned protocol = 2; protocol <= 3; protocol++) {
            out.size = 0;
            replies_append(NULL, commands[i], protocol, &out);
            base_builder_append(&out, base_bytes_of("", 1)); /* Ends strtol. */
            cr_assert_eq(skip_reply(base_builder_bytes(&out), 0), out.size - 1, "%s", commands[i]);
        }
    }
    base_builder_fini(&out);
    counting_fini(&counting);
}

/* For some commands the flags depend on their words. */
Test(local_command, getkeysandflags)
{
    replies_expect(NULL, "COMMAND GETKEYSANDFLAGS get a", 2,
                   "*1\r\n*2\r\n$1\r\na\r\n*2\r\n+RO\r\n+access\r\n");
    replies_expect(NULL, "COMMAND GETKEYSANDFLAGS type a", 2,
                   "*1\r\n*2\r\n$1\r\na\r\n*1\r\n+RO\r\n");
    replies_expect(NULL, "COMMAND GETKEYSANDFLAGS set a b", 2,
                   "*1\r\n*2\r\n$1\r\na\r\n*2\r\n+OW\r\n+update\r\n");
    replies_expect(NULL, "COMMAND GETKEYSANDFLAGS set a b get", 2,
                   "*1\r\n*2\r\n$1\r\na\r\n*3\r\n+RW\r\n+access\r\n+update\r\n");
    replies_expect(NULL, "COMMAND GETKEYSANDFLAGS bitfield a get u8 0", 2,
                   "*1\r\n*2\r\n$1\r\na\r\n*2\r\n+RO\r\n+access\r\n");
    replies_expect(NULL, "COMMAND GETKEYSANDFLAGS bitop not a b", 2,
                   "*2\r\n*2\r\n$1\r\na\r\n*2\r\n+OW\r\n+update\r\n"
                   "*2\r\n$1\r\nb\r\n*2\r\n+RO\r\n+access\r\n");
}

/* Whether the reply to a COMMAND LIST has this command. */
static bool is_listed(const char *words, const char *name)
{
    struct base_builder out = base_builder_empty(base_allocator_system());
    char line[64];
    snprintf(line, sizeof(line), "\r\n%s\r\n", name);
    replies_append(NULL, words, 2, &out);
    base_builder_append(&out, base_bytes_of("", 1));
    bool found = strstr((const char *)out.data, line) != NULL;
    base_builder_fini(&out);
    return found;
}

/* As in Redis, a container lacks the categories of its subcommands. */
Test(local_command, list_is_filtered)
{
    cr_assert(is_listed("COMMAND LIST", "client"));
    cr_assert(is_listed("COMMAND LIST", "client|id"));
    cr_assert(is_listed("COMMAND LIST FILTERBY ACLCAT connection", "client|id"));
    cr_assert_not(is_listed("COMMAND LIST FILTERBY ACLCAT connection", "client"));
    cr_assert_not(is_listed("COMMAND LIST FILTERBY ACLCAT connection", "get"));
    cr_assert(is_listed("COMMAND LIST FILTERBY ACLCAT admin", "client|kill"));
    cr_assert(is_listed("COMMAND LIST FILTERBY ACLCAT dangerous", "config|set"));
    cr_assert(is_listed("COMMAND LIST FILTERBY ACLCAT READ", "get"));
    cr_assert(is_listed("COMMAND LIST FILTERBY ACLCAT write", "set"));
    cr_assert(is_listed("COMMAND LIST FILTERBY ACLCAT slow", "set"));
    cr_assert_not(is_listed("COMMAND LIST FILTERBY ACLCAT slow", "get"));
    cr_assert(is_listed("COMMAND LIST FILTERBY ACLCAT keyspace", "del"));
    cr_assert_not(is_listed("COMMAND LIST FILTERBY ACLCAT keyspace", "wait"));
    cr_assert(is_listed("COMMAND LIST FILTERBY PATTERN GET", "get"));
    cr_assert_not(is_listed("COMMAND LIST FILTERBY PATTERN GET", "getset"));
    cr_assert_not(is_listed("COMMAND LIST FILTERBY MODULE x", "get"));
}
