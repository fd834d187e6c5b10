#include "admin/services/follow/audit.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

static struct admin_audit audit;

#define CALLS(name, count) "cmdstat_" name ":calls=" #count ",usec=1\r\n"

static struct admin_audit_verdict judge(int changes, int saves, const char *rest)
{
    char info[1024];
    snprintf(info, sizeof(info), "rdb_changes_since_last_save:%d\r\nrdb_saves:%d\r\n%s", changes,
             saves, rest);
    const struct admin_audit_look look = admin_audit_look_of(base_bytes_text(info));
    return admin_audit_judge(&audit, &look);
}

static void begin(void)
{
    (void)judge(0, 0, CALLS("info", 1));
    audit = (struct admin_audit){.look = audit.look};
}

static void hear(const char *event)
{
    cr_assert(admin_audit_hear(&audit, base_bytes_text(event)));
}

TestSuite(audit, .init = begin);

Test(audit, a_class_counts_once_it_was_heard)
{
    char letters[ADMIN_AUDIT_LETTERS_SIZE];
    hear("set");
    cr_assert_null(judge(1, 0, CALLS("mset", 1)).loss);
    hear("set");
    cr_assert_not_null(judge(3, 0, CALLS("mset", 2) CALLS("zincrby", 1)).loss);
    cr_assert(admin_audit_lacks_classes(&audit, letters) && strcmp(letters, "z") == 0);
    hear("zincr");
    cr_assert_null(judge(4, 0, CALLS("mset", 2) CALLS("zincrby", 2)).loss);
    cr_assert_not(admin_audit_lacks_classes(&audit, letters));
}

/* Their only notification may be "del". */
Test(audit, commands_that_store_need_the_generic_class)
{
    hear("sadd");
    cr_assert_not_null(judge(2, 0, CALLS("sadd", 1) CALLS("sinterstore", 1)).loss);
}

/* SET with an expiry in the past sends only "del" in Redis 8, and only "expired" in Valkey. */
Test(audit, an_expiry_beside_a_write_needs_both_classes_of_deletions)
{
    char letters[ADMIN_AUDIT_LETTERS_SIZE];
    hear("set");
    cr_assert_null(judge(1, 0, CALLS("set", 1)).loss);
    cr_assert_null(judge(1, 1, CALLS("set", 1) "expired_keys:1\r\n").loss);
    hear("set");
    cr_assert_not_null(judge(3, 1, CALLS("set", 3) "expired_keys:2\r\n").loss);
    cr_assert(admin_audit_lacks_classes(&audit, letters) && strcmp(letters, "gx") == 0);
    hear("set");
    hear("del");
    cr_assert_not_null(judge(5, 1, CALLS("set", 5) "expired_keys:3\r\n").loss);
    hear("set");
    hear("expired");
    cr_assert_null(judge(7, 1, CALLS("set", 7) "expired_keys:4\r\n").loss);
}

Test(audit, a_change_needs_an_explanation)
{
    admin_audit_configure(&audit, base_bytes_text("AE"));
    hear("expired");
    cr_assert(judge(1, 0, CALLS("xack", 1)).has_changed_groups);
    cr_assert_null(judge(2, 0, CALLS("xack", 1) CALLS("pfcount", 1)).loss);
    cr_assert_not_null(judge(3, 0, CALLS("xack", 1) CALLS("pfcount", 1) CALLS("set", 1)).loss);
}

/* Valkey counts EXPIRE with 0 as a change, and reports it as an expiry. */
Test(audit, an_expiry_explains_commands_that_take_a_time)
{
    admin_audit_configure(&audit, base_bytes_text("AE"));
    hear("hexpired");
    cr_assert_null(judge(1, 0, CALLS("hexpire", 1)).loss);
    hear("expired");
    cr_assert_null(judge(2, 0, CALLS("hexpire", 1) CALLS("expire", 1)).loss);
    hear("expired");
    cr_assert_not_null(judge(3, 0, CALLS("hexpire", 1) CALLS("expire", 1) CALLS("sadd", 1)).loss);
}

/* Whether the step from one INFO to the next is a change. The stamps must agree with the verdict. */
static bool differ(const char *before, const char *after)
{
    audit.look = admin_audit_look_of(base_bytes_text(before));
    const struct admin_audit_look look = admin_audit_look_of(base_bytes_text(after));
    const bool has_other_stamp = admin_audit_stamp(&audit.look) != admin_audit_stamp(&look);
    cr_assert_eq(admin_audit_judge(&audit, &look).has_changed, has_other_stamp);
    return has_other_stamp;
}

Test(audit, write_commands_count_where_changes_are_hidden)
{
    cr_assert_not(differ(CALLS("set", 1), CALLS("set", 1) CALLS("get", 1) CALLS("pfcount", 1)));
    cr_assert(differ(CALLS("set", 1), CALLS("set", 2)));
    cr_assert(differ(CALLS("set", 1), CALLS("set", 1) CALLS("flushall", 1)));
    cr_assert(differ(CALLS("set", 1), CALLS("set", 1) CALLS("config|resetstat", 1)));
    audit.look = admin_audit_look_of(base_bytes_text("role:master\r\n"));
    const struct admin_audit_look blind = audit.look;
    cr_assert_not_null(admin_audit_judge(&audit, &blind).loss);
}

Test(audit, a_save_hides_no_write)
{
    cr_assert_not(judge(0, 1, CALLS("get", 5)).has_changed);
    cr_assert_not_null(judge(0, 2, CALLS("set", 1)).loss);
    cr_assert_not(judge(0, 2, CALLS("set", 2)).has_changed);
}

Test(audit, some_events_make_any_copy_stale)
{
    static const char *const cases[] = {CALLS("flushdb", 1),
                                        CALLS("swapdb", 1),
                                        CALLS("config|set", 1),
                                        "" /* no statistics */,
                                        CALLS("info", 1) "run_id:other\r\n",
                                        CALLS("info", 1) "evicted_keys:1\r\n"};
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        begin();
        hear("set");
        cr_assert_not_null(judge(1, 0, cases[i]).loss, "%s", cases[i]);
    }
}
