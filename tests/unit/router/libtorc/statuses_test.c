/* libtorc tells statuses by the texts of errors. These tests take the texts from a router, so that the two stay alike. */
#include "router/libtorc/value.h"

#include <stdio.h>
#include <string.h>

#include "tests/lib/test_body.h"
#include "tests/unit/router/with_shard.h"

#define TEST(name) TEST_BODY(libtorc_statuses, name, with_shard_begin, with_shard_end)

static void expect(const char *line, enum torc_status status)
{
    char resp[512];
    const char *error = with_shard_ask(0, line);
    (void)snprintf(resp, sizeof(resp), "%.*s\r\n", (int)strcspn(error, "|"), error);
    struct torc_reply *reply = libtorc_reply_of_resp(
        &(struct libtorc_replied){.resp = base_bytes_text(resp), .size_max = SIZE_MAX});
    cr_expect_eq(torc_reply_status(reply), status, "%.40s: %s", line, resp);
    torc_reply_free(reply);
}

/* The command has a word between the two texts that is one byte over the limit. */
static void expect_too_large(const char *before, uint32_t limit, const char *after)
{
    struct base_builder line = base_builder_empty(base_allocator_system());
    base_builder_format(&line, "%s$%u\r|", before, limit + 1);
    memset(base_builder_grow(&line, limit + 1), 'x', limit + 1);
    base_builder_format(&line, "\r|%s%c", after, '\0');
    expect((const char *)line.data, TORC_TOO_LARGE);
    base_builder_fini(&line);
}

TEST(a_passed_limit_is_too_large)
{
    const struct wire_limits *limits = &with_shard.fixture.config.limits;
    with_shard_expect(0, "SET k v|", "+OK|");
    expect("SETRANGE k 100000000 x|", TORC_TOO_LARGE);
    expect("SETRANGE k 1000000000 x|", TORC_TOO_LARGE);
    expect("SETBIT k 4000000000 1|", TORC_TOO_LARGE);
    expect("BITFIELD k SET u8 4000000000 1|", TORC_TOO_LARGE);
    expect_too_large("*3\r|$3\r|SET\r|$1\r|k\r|", limits->value_size_max, "");
    expect_too_large("*3\r|$6\r|APPEND\r|$1\r|k\r|", limits->value_size_max - 1, "");
    expect_too_large("*3\r|$5\r|RPUSH\r|$1\r|l\r|", limits->value_size_max, "");
    expect_too_large("*4\r|$4\r|HSET\r|$1\r|h\r|$1\r|f\r|", limits->value_size_max, "");
    expect_too_large("*3\r|$3\r|SET\r|", limits->key_size_max, "$1\r|v\r|");
    expect_too_large("*3\r|$4\r|SADD\r|", limits->key_size_max, "$1\r|v\r|");
    expect_too_large("*2\r|$6\r|INCREX\r|", limits->key_size_max, "");
    expect_too_large("*3\r|$6\r|RENAME\r|$1\r|k\r|", limits->key_size_max, "");
}

TEST(the_callers_words_choose_no_status)
{
    expect("EXPIRE k 1 \"ERR key is too large\"|", TORC_INVALID);
}
