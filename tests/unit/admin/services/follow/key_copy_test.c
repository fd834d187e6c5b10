#include "admin/services/follow/key_copy.h"

#include <criterion/criterion.h>
#include <string.h>

#include "lib/base/slice.h"

static struct admin_key_copy copy;
static struct admin_copy_rules rules;
static struct base_builder out;

static void begin(void)
{
    rules = (struct admin_copy_rules){.value_size_max = 8 << 20, .unix_ms = 5000};
    out = base_builder_empty(base_allocator_system());
    admin_key_copy_init(&copy, base_allocator_system(), base_bytes_text("k"));
}

static void end(void)
{
    admin_key_copy_fini(&copy);
    base_builder_fini(&out);
}

TestSuite(key_copy, .init = begin, .fini = end);

static enum admin_copy_verdict answer(const char *command, const char *resp)
{
    struct admin_source_scan scan = {0, 0};
    struct admin_source_reply reply;
    size_t used;
    const struct admin_follow_words read = admin_key_copy_ask(&copy, &rules);
    cr_assert(base_slice_is(read.words[0], command), "no %s", command);
    cr_assert_eq(admin_source_reply_read(&scan, base_bytes_text(resp), &reply, &used),
                 ROUTER_TOKEN_WHOLE);
    out.size = 0;
    return admin_key_copy_take(&copy, &rules, reply, &out);
}

static bool has_written(const char *part)
{
    return admin_source_text_has(base_builder_bytes(&out), part);
}

Test(key_copy, each_refused_command_has_a_stand_in)
{
    (void)answer("TYPE", "+string\r\n");
    (void)answer("PEXPIRETIME", "-ERR unknown command\r\n");
    (void)answer("PTTL", ":700\r\n");
    (void)answer("MEMORY", "-NOPERM no\r\n");
    (void)answer("STRLEN", ":1\r\n");
    (void)answer("DUMP", "-ERR unknown command\r\n");
    cr_assert_eq(answer("GETRANGE", "$1\r\nv\r\n"), ADMIN_COPY_DONE);
    cr_assert(has_written("SET") && has_written("PEXPIREAT\r\n$1\r\nk\r\n$4\r\n5700"));
}

Test(key_copy, a_large_key_is_not_dumped_and_may_vanish)
{
    (void)answer("TYPE", "+hash\r\n");
    (void)answer("PEXPIRETIME", ":-1\r\n");
    (void)answer("MEMORY", ":2000000\r\n");
    cr_assert_eq(answer("HSCAN", "-WRONGTYPE no\r\n"), ADMIN_COPY_DONE);
    cr_assert(has_written("DEL"));
}

/* A server that is busy, or no longer has the slot, has not refused the command. */
Test(key_copy, other_errors_fail)
{
    (void)answer("TYPE", "+list\r\n");
    cr_assert_eq(answer("PEXPIRETIME", "-MOVED 1 a:1\r\n"), ADMIN_COPY_FAILED);
    cr_assert_not(rules.lacks_expiry_times);
}

/* The cluster would refuse an XSETID below the entries that it has got. */
Test(key_copy, a_stream_that_was_replaced_meanwhile_is_dropped)
{
    (void)answer("TYPE", "+stream\r\n");
    (void)answer("PEXPIRETIME", ":-1\r\n");
    (void)answer("MEMORY", ":100\r\n");
    (void)answer("DUMP", "$11\r\nother forms\r\n");
    (void)answer("XINFO", "*0\r\n");
    (void)answer("XRANGE", "*1\r\n*2\r\n+10-1\r\n*2\r\n+f\r\n+v\r\n");
    cr_assert_eq(answer("XINFO", "*2\r\n+last-generated-id\r\n+9-5\r\n"), ADMIN_COPY_DONE);
    cr_assert(has_written("DEL") && !has_written("XSETID"));
}
