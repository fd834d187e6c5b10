#include "lib/wire/troubles.h"

#include <criterion/criterion.h>
#include <string.h>

#define READ(name, arguments)                                                                      \
    wire_reason_read("as sent", WIRE_TROUBLE_##name,                                               \
                     base_bytes_of(arguments, sizeof(arguments) - 1))

static void expect_round_trip(struct wire_reason sent, const char *text)
{
    const struct wire_reason read =
        wire_reason_read("", sent.code, base_bytes_of(sent.arguments, sent.size));
    cr_assert_str_eq(sent.text, text);
    cr_assert_eq(read.code, sent.code);
    cr_assert_str_eq(read.text, text);
}

static void expect_sentence(struct wire_reason read)
{
    cr_assert(read.code == WIRE_TROUBLE_NONE && read.size == 0, "%s", read.text);
    cr_assert_str_eq(read.text, "as sent");
}

Test(wire_troubles, the_receiver_words_what_the_sender_has_worded)
{
    expect_round_trip(WIRE_REASON(BEING_BUILT), wire_trouble_text(WIRE_TROUBLE_BEING_BUILT));
    expect_round_trip(WIRE_REASON(NEEDS_LEVEL, 3, 4, "backups"),
                      "the cluster has feature level 3, and needs level 4 for backups. `torc-admin "
                      "upgrade` raises it");
    expect_round_trip(WIRE_REASON(SWAPS_DIFFER, UINT64_MAX, UINT64_C(0)),
                      "the cluster has had 18446744073709551615 SWAPDBs instead of 0");
    expect_round_trip(WIRE_REASON(AWAITS_WINDOW, WIRE_CAUSE(WIRE_REASON(SHARD_STARTS, 7)), "1 h"),
                      "the nodes of shard 7 are starting it; the daily window opens in 1 h");
}

Test(wire_troubles, an_argument_is_never_a_format)
{
    expect_round_trip(WIRE_REASON(QUOTED, "%n %s {status} %"), "%n %s {status} %");
    expect_round_trip(WIRE_REASON(QUOTED, ""), "");
}

/* Version 0.23 sends no code, and a later one may send an unknown code, also as a cause. */
Test(wire_troubles, a_reason_without_a_known_code_is_its_sentence)
{
    expect_sentence(READ(NONE, ""));
    expect_sentence(READ(COUNT, "1\0"));
    expect_sentence(wire_reason_read("as sent", UINT32_MAX, base_bytes_of(NULL, 0)));
    expect_sentence(READ(USERS_UNRESTORED, "60000\0"));
    expect_sentence(READ(USERS_UNRESTORED, "4294967296\0"));
    expect_round_trip(WIRE_REASON(USERS_UNRESTORED, WIRE_CAUSE(READ(COUNT, ""))),
                      "the users are not restored: as sent");
}

Test(wire_troubles, arguments_must_fit_the_row)
{
    cr_assert_eq(READ(NO_MAJORITY, "7\0").code, WIRE_TROUBLE_NO_MAJORITY);
    expect_sentence(READ(NO_MAJORITY, ""));
    expect_sentence(READ(NO_MAJORITY, "7"));
    expect_sentence(READ(NO_MAJORITY, "\0"));
    expect_sentence(READ(NO_MAJORITY, "7\0"
                                      "8\0"));
    expect_sentence(READ(NO_MAJORITY, "123456789012345678901\0"));
    expect_sentence(READ(NO_SUCCESSOR, "7\0"
                                       "7; reboot\0"));
    static char large[WIRE_ARGUMENTS_SIZE + 1];
    memset(large, 'x', WIRE_ARGUMENTS_SIZE);
    expect_sentence(
        wire_reason_read("as sent", WIRE_TROUBLE_QUOTED, base_bytes_of(large, sizeof(large))));
}

Test(wire_troubles, causes_have_a_greatest_depth)
{
    struct wire_reason reason = WIRE_REASON(BEING_BUILT);
    for (int i = 0; i < 20; i++)
        reason = WIRE_REASON(USERS_UNRESTORED, WIRE_CAUSE(reason));
    expect_sentence(
        wire_reason_read("as sent", reason.code, base_bytes_of(reason.arguments, reason.size)));
}

Test(wire_troubles, long_arguments_are_cut_and_the_later_ones_stay)
{
    static char path[5000];
    memset(path, 'x', sizeof(path) - 1);
    const struct wire_reason full = WIRE_REASON(SPOOL_DISK_FULL, path, 64);
    cr_assert_not_null(strstr(full.text, "xx is full; the tool leaves 64 MiB free."));
    expect_round_trip(full, full.text);
    const struct wire_reason texts = WIRE_REASON(SPOOL_FAILS, path, path, "Permission denied");
    cr_assert_not_null(strstr(texts.text, "xx: Permission denied"));
    expect_round_trip(texts, texts.text);
    const struct wire_reason outer = WIRE_REASON(USERS_UNRESTORED, WIRE_CAUSE(texts));
    expect_round_trip(outer, outer.text);
}

Test(wire_troubles, rows_keep_the_rules_of_the_table)
{
    for (enum wire_trouble code = 0; code < WIRE_TROUBLE_COUNT; code++) {
        const char *text = wire_trouble_text(code);
        size_t count = 0;
        bool is_command = false;
        cr_assert_null(strpbrk(text, "{}"), "%s", text);
        for (const char *at = text; *at != '\0'; at++) {
            is_command ^= *at == '`';
            if (*at != '%')
                continue;
            const bool is_number = at[1] == 'u' || strncmp(at + 1, PRIu64, strlen(PRIu64)) == 0 ||
                                   strncmp(at + 1, "016" PRIx64, strlen("016" PRIx64)) == 0;
            cr_assert(is_number || (!is_command && (at[1] == 's' || at[1] == 'p')), "%s", text);
            cr_assert_leq(++count, 8, "%s", text);
        }
    }
    cr_assert(wire_trouble_has_command(WIRE_TROUBLE_AWAITS_UPGRADE));
    cr_assert_not(wire_trouble_has_command(WIRE_TROUBLE_STATE_DAMAGED));
}
