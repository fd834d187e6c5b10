#include "admin/data/source/reply.h"

#include <criterion/criterion.h>

#include "lib/base/slice.h"

/* A reply is whole with its last byte, and not before. */
Test(reply, nested_arrays_arrive_byte_by_byte)
{
    static const char text[] = "*4\r\n*2\r\n:-7\r\n$-1\r\n$4\r\na\r\nb\r\n*0\r\n-ERR no\r\n";
    struct admin_source_scan scan = {0, 0};
    struct admin_source_reply reply, item, inner;
    size_t used = 0;
    for (size_t size = 0; size < strlen(text); size++)
        cr_assert_eq(admin_source_reply_read(&scan, base_bytes_of(text, size), &reply, &used),
                     ROUTER_TOKEN_PARTIAL);
    cr_assert_eq(admin_source_reply_read(&scan, base_bytes_of(text, sizeof(text)), &reply, &used),
                 ROUTER_TOKEN_WHOLE);
    cr_assert_eq(used, strlen(text));
    cr_assert(admin_source_reply_next(&reply, &item) && item.number == 2);
    cr_assert(admin_source_reply_next(&item, &inner) && inner.number == -7);
    cr_assert(admin_source_reply_next(&item, &inner) && inner.type == ADMIN_SOURCE_NULL);
    cr_assert(admin_source_reply_next(&reply, &item) && base_slice_is(item.text, "a\r\nb"));
    cr_assert(admin_source_reply_next(&reply, &item) && !admin_source_reply_next(&item, &inner));
    cr_assert(admin_source_reply_next(&reply, &item) && item.type == ADMIN_SOURCE_ERROR);
    cr_assert(base_slice_skip(&item.text, "ERR"));
    cr_assert_not(admin_source_reply_next(&reply, &item));
}

/* Other protocols and wrong lengths are told from a reply that is only incomplete. */
Test(reply, bad_bytes_are_malformed)
{
    static const char *const cases[] = {
        "H", "+\n", ":x\r\n", "$-2\r\n", "$1\r\nab\r\n", "*99999999999\r\n", "*1\r\n%1\r\n"};
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct admin_source_scan scan = {0, 0};
        struct admin_source_reply reply;
        size_t used;
        cr_assert_eq(admin_source_reply_read(&scan, base_bytes_text(cases[i]), &reply, &used),
                     ROUTER_TOKEN_MALFORMED, "%s", cases[i]);
    }
}

/* Names match as wholes, and messages get no control characters. */
Test(reply, info_has_lines_and_parts)
{
    struct base_bytes info =
        base_bytes_text("# A\r\nid2:5\r\nid:6\r\n\r\nlow:-1\r\ndb0:subkeys=1,keys=3");
    cr_assert_eq(admin_source_info_number(info, "id", 0), 6);
    cr_assert_eq(admin_source_info_number(info, "low", 9), 9);
    cr_assert_eq(admin_source_info_number(info, "i", 9), 9);
    cr_assert(
        base_slice_is(admin_source_info_part(admin_source_info_text(info, "db0"), "keys"), "3"));
    cr_assert_str_eq(admin_source_show(base_bytes_text("a\033[2J\n")).text, "a?[2J?");
}

/* The error about an unknown command quotes its arguments, which must not decide. */
Test(reply, errors_are_told_apart_by_their_words)
{
#define ERROR_OF(text) admin_source_error_of(base_bytes_text(text))
    cr_assert_eq(ERROR_OF("NOPERM No permissions to access a key"), ADMIN_SOURCE_KEYS_DENIED);
    cr_assert_eq(ERROR_OF("ERR unknown command 'get', with args: 'to access'"),
                 ADMIN_SOURCE_NO_COMMAND);
    cr_assert_eq(ERROR_OF("ERR wrong number of arguments for 'psync'"), ADMIN_SOURCE_BAD_ARGUMENTS);
    cr_assert_eq(ERROR_OF("ERR no such key"), ADMIN_SOURCE_NO_KEY);
    cr_assert_eq(ERROR_OF("ERR syntax error"), ADMIN_SOURCE_OTHER_ERROR);
}
