#include "admin/services/follow/scope.h"

#include <string.h>

#include <criterion/criterion.h>

#include "lib/base/slice.h"

static const struct admin_source_command *command_of(const char *text)
{
    static struct base_bytes words[16];
    static struct admin_source_command command = {.words = words};
    command.count = 0;
    for (struct base_bytes rest = base_bytes_text(text); rest.size > 0;)
        words[command.count++] = base_slice_split(&rest, ' ');
    return &command;
}

/* The key "a" has the slot 15495, which is the only slot of the second primary. */
Test(scope, judges_a_command_by_all_its_keys)
{
    static const struct admin_source_layout layout = {.count = 2, .owners[15495] = 1};
    static const struct admin_exclusions exclusions = {sizeof("kx*\0d3"), "kx*\0d3"};
    static const struct {
        const char *command;
        size_t primary;
        uint32_t database;
        enum admin_scope_verdict verdict;
    } cases[] = {
        {"MSET b x c x", 0, 0, ADMIN_SCOPE_TAKEN},
        {"MSET x b xx c", 0, 0, ADMIN_SCOPE_EXCLUDED},
        {"RENAME x b", 0, 0, ADMIN_SCOPE_MIXED},
        {"SORT b STORE x", 0, 0, ADMIN_SCOPE_MIXED},
        {"XGROUP CREATE x g 0", 0, 0, ADMIN_SCOPE_EXCLUDED},
        {"MOVE b 3", 0, 0, ADMIN_SCOPE_MIXED},
        {"MOVE x 3", 0, 0, ADMIN_SCOPE_EXCLUDED},
        {"COPY b c DB 0", 0, 3, ADMIN_SCOPE_MIXED},
        {"SWAPDB 0 3", 0, 0, ADMIN_SCOPE_MIXED},
        {"SWAPDB 0 1", 0, 3, ADMIN_SCOPE_TAKEN},
        {"FLUSHALL", 0, 3, ADMIN_SCOPE_TAKEN},
        {"JSON.SET b . 1", 0, 3, ADMIN_SCOPE_IGNORED},
        {"FUNCTION FLUSH", 0, 3, ADMIN_SCOPE_TAKEN},
        {"FUNCTION FLUSH", 1, 0, ADMIN_SCOPE_IGNORED},
        {"SET {a}b 1", 1, 0, ADMIN_SCOPE_TAKEN},
        {"RESTORE-ASKING a 0 v", 0, 0, ADMIN_SCOPE_FOREIGN},
        {"CLUSTER SYNCSLOTS FINISH", 0, 0, ADMIN_SCOPE_FOREIGN},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        const struct admin_scope scope = {&layout, cases[i].primary, &exclusions,
                                          cases[i].database};
        struct base_bytes key;
        cr_expect_eq(admin_scope_judge(&scope, command_of(cases[i].command), &key),
                     cases[i].verdict, "%s", cases[i].command);
    }
}

/* Exactly the keys with capital letters remain suspects. */
Test(scope, a_difference_travels_with_the_elements)
{
    static struct admin_suspects suspects;
    static const char *const commands[] = {
        "GEOSEARCHSTORE A a FROMMEMBER m BYRADIUS 1 km COUNT 1 ANY",
        "GEORADIUS a 0 0 1 km STORE B",
        "GEORADIUSBYMEMBER a m 1 km STOREDIST C",
        "SORT a BY nosort STORE D",
        "SORT a STORE b",
        "ZUNIONSTORE E 3 a b c",
        "ZREMRANGEBYLEX F - +",
        "ZRANGESTORE G a - + BYLEX",
        "ZRANGESTORE c a 0 1",
        "RENAME A H",
        "LMOVE D I LEFT LEFT",
        "ZDIFFSTORE J 2 a B",
        "XTRIM K MAXLEN = 5 ACKED",
        "XADD L NOMKSTREAM DELREF MINID 5 6-0 f v",
        "XADD b MAXLEN 5 KEEPREF 7-0 acked delref",
        "XTRIM c MAXLEN 5",
        "COPY B d",
        "DEL d e",
        "MOVE C 1"};
    for (size_t i = 0; i < sizeof(commands) / sizeof(commands[0]); i++)
        admin_scope_note_suspects(command_of(commands[i]), 0, &suspects);
    for (const char *name = "ABCDEFGHIJKLabcde"; *name != '\0'; name++)
        cr_expect_eq(admin_suspects_have(&suspects, 0, base_bytes_of(name, 1)), *name < 'a', "%c",
                     *name);
    cr_assert(admin_suspects_have(&suspects, 1, base_bytes_text("C")));
}
