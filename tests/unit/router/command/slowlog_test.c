#include "router/command/slowlog.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

#include "router/command/slowest.h"
#include "tests/lib/counting.h"

static struct counting counting;

static void expect(struct base_builder *out, const char *text)
{
    cr_assert(base_bytes_equal(base_builder_bytes(out), base_bytes_text(text)), "%.*s",
              (int)out->size, (const char *)out->data);
    out->size = 0;
}

static void newest_reply(const struct router_slowlog *slowlog, size_t count,
                         struct base_builder *out)
{
    count = count < slowlog->count ? count : slowlog->count;
    base_builder_format(out, "*%zu\r\n", count);
    for (size_t i = 0; i < count; i++)
        router_slowlog_reply(router_slowlog_at(slowlog, i), 0 /* protocol */, out);
}

static void add(struct router_slowlog *slowlog, uint64_t took_us)
{
    struct router_slowlog_command command = {.unix_us = 100999999,
                                             .took_us = took_us,
                                             .words = base_bytes_text("*1\r\n$1\r\na\r\n"),
                                             .address = base_bytes_text("h:1"),
                                             .name = base_bytes_text("me")};
    router_slowlog_add(slowlog, &command);
}

/* A command that takes just as long as the setting is slow. SLOWLOG RESET does not reset the
 * ids. */
Test(router_slowlog, keeps_the_newest_slow_commands)
{
    struct router_slowlog slowlog;
    struct base_builder out = base_builder_empty(counting_init(&counting));
    router_slowlog_init(&slowlog, out.allocator, 10, 2);
    cr_assert(router_slowlog_on(&slowlog));
    add(&slowlog, 9);
    newest_reply(&slowlog, 5, &out);
    expect(&out, "*0\r\n");
    for (uint64_t took_us = 10; took_us < 13; took_us++)
        add(&slowlog, took_us);
    newest_reply(&slowlog, SIZE_MAX, &out);
    expect(&out, "*2\r\n"
                 "*6\r\n:2\r\n:100\r\n:12\r\n*1\r\n$1\r\na\r\n$3\r\nh:1\r\n$2\r\nme\r\n"
                 "*6\r\n:1\r\n:100\r\n:11\r\n*1\r\n$1\r\na\r\n$3\r\nh:1\r\n$2\r\nme\r\n");
    router_slowlog_clear(&slowlog);
    add(&slowlog, 20);
    newest_reply(&slowlog, 1, &out);
    expect(&out, "*1\r\n*6\r\n:3\r\n:100\r\n:20\r\n*1\r\n$1\r\na\r\n$3\r\nh:1\r\n$2\r\nme\r\n");
    router_slowlog_fini(&slowlog);
    base_builder_fini(&out);
    counting_fini(&counting);
}

/* A command has no words here if it began while SLOWLOG was off. */
Test(router_slowlog, leaves_out_commands_without_words)
{
    struct router_slowlog slowlog;
    struct router_slowlog_command command = {.took_us = 1000};
    router_slowlog_init(&slowlog, counting_init(&counting), 0, 2);
    router_slowlog_add(&slowlog, &command);
    cr_assert_eq(slowlog.count, 0);
    router_slowlog_fini(&slowlog);
    counting_fini(&counting);
}

/* SLOWLOG is off if the time is below 0, or the number of entries is 0. */
Test(router_slowlog, may_be_off)
{
    struct router_slowlog slowlog;
    router_slowlog_init(&slowlog, counting_init(&counting), -1, 2);
    cr_assert_not(router_slowlog_on(&slowlog));
    add(&slowlog, 1000);
    cr_assert_eq(slowlog.count, 0);
    router_slowlog_fini(&slowlog);
    router_slowlog_init(&slowlog, counting_init(&counting), 0, 0);
    cr_assert_not(router_slowlog_on(&slowlog));
    add(&slowlog, 1000);
    cr_assert_eq(slowlog.count, 0);
    router_slowlog_fini(&slowlog);
    counting_fini(&counting);
}

/* redis-server 7.0.15 keeps 32 words of 128 bytes, and says how much is missing. */
Test(router_slowlog, words_are_cut_as_in_redis)
{
    static const char long_word[129] = {'y'};
    struct base_bytes args[40];
    struct base_builder out = base_builder_empty(counting_init(&counting));
    for (size_t i = 0; i < 40; i++)
        args[i] = base_bytes_text("a");
    router_slowlog_words(args, 32, &out);
    cr_assert_eq(out.size, 5 + 32 * 7);
    out.size = 0;
    router_slowlog_words(args, 33, &out);
    cr_assert_eq(memcmp(out.data, "*32\r\n", 5), 0);
    cr_assert_eq(memcmp(out.data + 5 + 31 * 7, "$22\r\n... (2 more arguments)\r\n", 29), 0);
    out.size = 0;
    args[0] = base_bytes_of(long_word, 128);
    router_slowlog_words(args, 1, &out);
    cr_assert_eq(out.size, 4 + 6 + 128 + 2);
    out.size = 0;
    args[0] = base_bytes_of(long_word, 129);
    router_slowlog_words(args, 1, &out);
    cr_assert_eq(memcmp(out.data + 4, "$146\r\ny", 7), 0);
    cr_assert_eq(memcmp(out.data + 4 + 6 + 128, "... (1 more bytes)\r\n", 20), 0);
    cr_assert_eq(out.size, 4 + 6 + 146 + 2);
    base_builder_fini(&out);
    counting_fini(&counting);
}

/* The newest entries stay, in their order. */
Test(router_slowlog, its_size_can_change)
{
    struct router_slowlog slowlog;
    struct base_builder out = base_builder_empty(counting_init(&counting));
    router_slowlog_init(&slowlog, &counting.allocator, 0, 3);
    for (uint64_t i = 0; i < 5; i++)
        add(&slowlog, i);
    router_slowlog_resize(&slowlog, 2);
    cr_assert_eq(slowlog.count, 2);
    newest_reply(&slowlog, 1, &out);
    cr_assert_eq(strncmp((const char *)out.data, "*1\r\n*6\r\n:4\r\n", 12), 0);
    router_slowlog_resize(&slowlog, 4);
    add(&slowlog, 9);
    add(&slowlog, 9);
    cr_assert_eq(slowlog.count, 4);
    out.size = 0;
    newest_reply(&slowlog, 1, &out);
    cr_assert_eq(strncmp((const char *)out.data, "*1\r\n*6\r\n:6\r\n", 12), 0);
    router_slowlog_resize(&slowlog, 0);
    cr_assert_eq(slowlog.count, 0);
    cr_assert_not(router_slowlog_on(&slowlog));
    router_slowlog_resize(&slowlog, 1);
    cr_assert(router_slowlog_on(&slowlog));
    router_slowlog_fini(&slowlog);
    base_builder_fini(&out);
    counting_fini(&counting);
}

static void slowest_add(struct router_slowest *slowest, struct router_slowlog *slowlog,
                        const char *name, uint64_t at_s, uint64_t took_us)
{
    char words[64];
    (void)snprintf(words, sizeof(words), "*3\r\n$%zu\r\n%s\r\n$1\r\nk\r\n$1\r\nv\r\n", strlen(name),
                   name);
    struct router_slowlog_command command = {.unix_us = at_s * 1000000,
                                             .took_us = took_us,
                                             .words = base_bytes_text(words),
                                             .address = base_bytes_text("h:1"),
                                             .name = base_bytes_text("me")};
    cr_assert(router_slowlog_add(slowlog, &command));
    router_slowest_add(slowest, router_slowlog_at(slowlog, 0));
}

/* 0: the report lacks the command. */
static uint64_t reported_us(struct router_slowest *slowest, const char *name, uint64_t at_s)
{
    Torc__Wire__RouterReport report = TORC__WIRE__ROUTER_REPORT__INIT;
    router_slowest_report(slowest, at_s * 1000000, &report);
    for (size_t i = 0; i < report.n_slow_commands; i++) {
        const Torc__Wire__SlowCommand *slow = report.slow_commands[i];
        cr_assert(slow->argument.data[0] == 'k' && slow->address.len == 3 &&
                  slow->client_name.len == 2);
        if (base_bytes_equal(base_bytes_of(slow->name.data, slow->name.len), base_bytes_text(name)))
            return slow->took_us;
    }
    return 0;
}

/* Slower commands come before KEYS, and those that waited behind it fill the ring. */
Test(router_slowlog, reports_the_slowest_call_of_each_command)
{
    struct router_slowlog slowlog;
    struct router_slowest slowest = {0};
    router_slowlog_init(&slowlog, counting_init(&counting), 10, 2);
    for (int i = 0; i < 50; i++)
        slowest_add(&slowest, &slowlog, i % 2 == 0 ? "mset" : "MSET", 100, 3000);
    slowest_add(&slowest, &slowlog, "KEYS", 101, 500);
    for (int i = 0; i < 50; i++)
        slowest_add(&slowest, &slowlog, "GET", 101, 501);
    slowest_add(&slowest, &slowlog, "KEYS", 102, 20);
    cr_assert(slowest.count == 3 && reported_us(&slowest, "KEYS", 102) == 500);

    /* An outage takes all places, and gives them up within minutes. */
    for (char name[2] = "a"; name[0] < 'a' + ROUTER_SLOWEST_MAX; name[0]++)
        slowest_add(&slowest, &slowlog, name, 110, 4000);
    cr_assert_eq(reported_us(&slowest, "KEYS", 110), 0);
    slowest_add(&slowest, &slowlog, "KEYS", 300, 500);
    cr_assert_eq(reported_us(&slowest, "KEYS", 1200), 500);
    cr_assert_eq(reported_us(&slowest, "KEYS", 1201), 0);
    router_slowlog_fini(&slowlog);
    counting_fini(&counting);
}
