#include "router/resp/reply.h"

#include <criterion/criterion.h>
#include <stdio.h>

#include "tests/lib/counting.h"

static struct counting counting;

static void expect(struct base_builder *out, const char *text)
{
    cr_assert(base_bytes_equal(base_builder_bytes(out), base_bytes_text(text)), "%.*s",
              (int)out->size, (const char *)out->data);
    out->size = 0;
}

Test(router_reply, replies_follow_the_protocol)
{
    struct base_builder out = base_builder_empty(counting_init(&counting));
    router_reply_simple(&out, "OK");
    expect(&out, "+OK\r\n");
    router_reply_error(&out, "ERR no");
    expect(&out, "-ERR no\r\n");
    router_reply_integer(&out, -5);
    expect(&out, ":-5\r\n");
    router_reply_bulk_text(&out, "a\r\nb");
    expect(&out, "$4\r\na\r\nb\r\n");
    router_reply_bulk_text(&out, "");
    expect(&out, "$0\r\n\r\n");
    router_reply_array(&out, 2);
    expect(&out, "*2\r\n");
    for (int number = 0; number <= 1001; number++) { /* Short numbers have code of their own. */
        char wanted[1024];
        snprintf(wanted, sizeof(wanted), ":%d\r\n", number);
        router_reply_integer(&out, number);
        expect(&out, wanted);
        int at = snprintf(wanted, sizeof(wanted), "$%d\r\n", number);
        snprintf(wanted + at, sizeof(wanted) - (size_t)at, "%*s\r\n", number, "");
        router_reply_bulk(&out, base_bytes_of(wanted + at, (size_t)number));
        expect(&out, wanted);
    }
    base_builder_fini(&out);
    counting_fini(&counting);
}

Test(router_reply, resp2_and_resp3_differ)
{
    struct base_builder out = base_builder_empty(counting_init(&counting));
    router_reply_null(&out, 2);
    expect(&out, "$-1\r\n");
    router_reply_null(&out, 3);
    expect(&out, "_\r\n");
    router_reply_map(&out, 2, 3);
    expect(&out, "*6\r\n");
    router_reply_map(&out, 3, 3);
    expect(&out, "%3\r\n");
    router_reply_set(&out, 2, 1);
    expect(&out, "*1\r\n");
    router_reply_set(&out, 3, 1);
    expect(&out, "~1\r\n");
    router_reply_verbatim(&out, 2, base_bytes_text("x"));
    expect(&out, "$1\r\nx\r\n");
    router_reply_verbatim(&out, 3, base_bytes_text("x"));
    expect(&out, "=5\r\ntxt:x\r\n");
    base_builder_fini(&out);
    counting_fini(&counting);
}

/* The text may have a word of the client, with line ends in it. */
Test(router_reply, an_error_is_one_line)
{
    struct base_builder out = base_builder_empty(counting_init(&counting));
    router_reply_error(&out, "ERR unknown 'a\r\n+OK'");
    expect(&out, "-ERR unknown 'a  +OK'\r\n");
    base_builder_fini(&out);
    counting_fini(&counting);
}
