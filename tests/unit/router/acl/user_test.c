#include "router/acl/user.h"

#include <criterion/criterion.h>
#include <stdio.h>

#include "lib/base/levels.h"
#include "tests/lib/counting.h"

/* The example of FIPS 180-2: the SHA-256 of "abc". */
#define ABC "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad"

enum { WORDS_MAX = 16 };

static struct counting counting;
static struct base_builder out;

static void begin(void)
{
    out = base_builder_empty(counting_init(&counting));
}

static void end(void)
{
    base_builder_fini(&out);
    counting_fini(&counting);
}

TestSuite(acl_user, .init = begin, .fini = end);

static size_t split(const char *line, struct base_bytes words[WORDS_MAX])
{
    size_t count = 0;
    for (struct base_bytes rest = base_bytes_text(line); acl_word_next(&rest, &words[count]);)
        cr_assert_lt(++count, WORDS_MAX);
    return count;
}

/* Returns the next text, or the error. */
static const char *apply(const char *text, const char *rules)
{
    struct base_bytes words[WORDS_MAX];
    out.size = 0;
    (void)acl_rules_apply(&(struct acl_change){.text = base_bytes_text(text),
                                               .rules = words,
                                               .rule_count = split(rules, words)},
                          &out);
    *base_builder_grow(&out, 1) = '\0';
    return (const char *)out.data;
}

static struct acl_user *user_of(const char *text)
{
    return acl_user_new(out.allocator, base_bytes_text("u"), base_bytes_text(text));
}

/* The first key is read, and all others are written. */
static unsigned copy_use(const struct acl_request *request, size_t key)
{
    (void)request;
    return key == 0 ? ACL_READS : ACL_WRITES;
}

/* All words behind the name are keys, but those of SELECT and of subscriptions. */
static enum acl_denial check(const char *text, const char *line)
{
    struct base_bytes words[WORDS_MAX];
    size_t count = split(line, words);
    bool has_channels = strstr(line, "subscribe") != NULL;
    const struct acl_request request = {
        .command = acl_command_find(words[0]),
        .args = words,
        .arg_count = count,
        .first_key = 1,
        .key_count = has_channels || acl_word_is(words[0], "select") ? 0 : count - 1,
        .key_step = 1,
        .key_use = copy_use,
        .channel_count = has_channels ? count - 1 : 0,
        .has_patterns = line[0] == 'p'};
    struct acl_user *user = user_of(text);
    enum acl_denial denial = acl_user_check(user, &request).denial;
    acl_user_release(user);
    return denial;
}

Test(acl_user, the_text_is_canonical)
{
    static const char *const cases[][2] = {
        {"", "off resetchannels -@all"},
        {"ON nopass allkeys allchannels allcommands", ACL_DEFAULT_TEXT},
        {">abc #" ABC " %R~a %w~a %R~b &c &c", "off #" ABC " ~a %R~b resetchannels &c -@all"},
        {"on >abc ~a +get (~b) reset", "off sanitize-payload resetchannels -@all"},
        {"+@all -GET +get +client|id", "off resetchannels +@all"},
        {"+client|id +client -client|kill", "off resetchannels -@all +client -client|kill"},
        {"+@read -get +@read", "off resetchannels -@all +@read"},
        {"+select|1 -@fast +select|2", "off resetchannels -@all -@fast +select|2"},
        {"%RW~* ~a", "off %RW~* ~a resetchannels -@all"},
        {"db=2 DB=255,1,1 +get", "off resetchannels db=1,255 -@all +get"},
        {"db=1 resetdbs (&* db=0)", "off resetchannels resetdbs -@all (&* db=0 -@all)"},
        {"db=1 alldbs", "off resetchannels -@all"},
        {"db=1 reset", "off sanitize-payload resetchannels -@all"},
        {"(~a)) ( +get )",
         "off resetchannels -@all (~a) resetchannels -@all) (resetchannels -@all +get)"},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        cr_assert_str_eq(apply("", cases[i][0]), cases[i][1]);
        cr_assert_str_eq(apply(cases[i][1], ""), cases[i][1]);
    }
}

Test(acl_user, wrong_rules_are_refused)
{
    static const char *const cases[][2] = {
        {"+nosuch", "Unknown command"},   {"+@nosuch", "Unknown command"},
        {"-select|1", "Unknown command"}, {"+config|nosuch", "Unknown command"},
        {"+config|get|a", "first-arg"},   {"~* ~a", "resetkeys"},
        {"&* &a", "resetchannels"},       {"%X~a", "Syntax error"},
        {"#ABC", "64 characters"},        {"<abc", "'<...': The password"},
        {"(+get", "Unmatched"},           {"(on)", "Syntax error"},
        {"born=1", "Syntax error"},       {"+get|a)", "Syntax error"},
        {"db=", "Syntax error"},          {"db=1,", "Syntax error"},
        {"db=,1", "Syntax error"},        {"db=a", "Syntax error"},
        {"db=256", "out of range"},       {"db=-1", "out of range"},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++)
        cr_assert_not_null(strstr(apply("", cases[i][0]), cases[i][1]), "%s", cases[i][0]);
}

Test(acl_user, fewer_databases_are_fewer_rights)
{
    struct acl_user *one = user_of("db=1 +@all"), *two = user_of("db=1,2 +@all");
    cr_assert(acl_user_keeps_rights(two, one) && !acl_user_keeps_rights(one, two));
    acl_user_release(one);
    acl_user_release(two);
}

Test(acl_user, only_a_limit_on_databases_needs_the_newest_level)
{
    static const char *const cases[] = {"db=0", "resetdbs", "(db=0)",
                                        "alldbs ~db=1 &resetdbs +select|db=1"};
    for (size_t i = 0; i < 4; i++)
        cr_assert_eq(acl_text_level_for_previous_release(base_bytes_text(apply("", cases[i]))),
                     i < 3 ? CLUSTER_LEVEL_SAFE : 0);
}

Test(acl_user, limits_are_stored_as_numbers)
{
    static const char text[] = "off connections=5 bytes/s=1536 resetchannels -@all";
    cr_assert_str_eq(apply("", "bytes/s=1.5KiB CONNECTIONS=5 commands/s=9 commands/s=0"), text);
    cr_assert_not_null(
        strstr(apply("", "bytes/s=1MiB/s commands/s=9/s"), " commands/s=9 bytes/s=1048576 "));
    cr_assert_eq(acl_text_level_for_previous_release(base_bytes_text(text)), CLUSTER_LEVEL_SAFE);
    cr_assert_null(strstr(apply(text, "reset"), "="));
    static const char *const wrong[] = {
        "connections=",  "connections=-1", "commands/s=1k", "connections=1/s",
        "commands/s=/s", "bytes/s=",       "bytes/s=fast",  "(connections=1)"};
    for (size_t i = 0; i < sizeof(wrong) / sizeof(*wrong); i++)
        cr_assert_not_null(strstr(apply("", wrong[i]), "Error in"), "%s", wrong[i]);
}

Test(acl_user, the_text_has_a_limit)
{
    static char text[ACL_TEXT_SIZE_MAX - 100], rule[200];
    memset(text, '~', sizeof(text) - 1);
    memset(rule, '&', sizeof(rule) - 1);
    cr_assert_not_null(strstr(apply(text, "on"), "~~~ resetchannels"));
    cr_assert_not_null(strstr(apply(text, rule), "at most 16384 bytes"));
}

Test(acl_user, rules_keep_their_meaning_when_commands_are_added)
{
    /* A category stays a category, and commands that torc lacks can be named. */
    cr_assert_str_eq(apply("", "+@all -@dangerous -hset"),
                     "off resetchannels +@all -@dangerous -hset");
    /* An older version keeps a rule on a command that it does not know. */
    cr_assert_str_eq(apply("born=7 on +@all -hexpire -client|newer", "-get"),
                     "born=7 on resetchannels +@all -hexpire -client|newer -get");
    cr_assert_eq(check("~* +@all -hexpire", "get a"), ACL_ALLOWED);
}

Test(acl_user, a_text_with_unknown_rules_allows_nothing)
{
    static const char text[] = "on nopass ~* +@all -@newer";
    struct acl_user *user = user_of(text);
    cr_assert(user->is_unreadable && !acl_user_admits(user, base_bytes_text("")));
    acl_user_release(user);
    cr_assert_eq(check(text, "get a"), ACL_DENIED_COMMAND);
    cr_assert_not_null(strstr(apply(text, "on"), "newer version"));
    cr_assert_str_eq(apply(text, "reset on"), "on sanitize-payload resetchannels -@all");
}

Test(acl_user, only_the_right_password_logs_in)
{
    struct acl_user *on = user_of("on #" ABC), *off = user_of("off #" ABC), *none = user_of("on");
    cr_assert(acl_user_admits(on, base_bytes_text("abc")));
    cr_assert_not(acl_user_admits(on, base_bytes_of("abc", 4)));
    cr_assert_not(acl_user_admits(on, base_bytes_text(ABC)));
    cr_assert_not(acl_user_admits(off, base_bytes_text("abc")));
    cr_assert_not(acl_user_admits(none, base_bytes_text("")));
    cr_assert_not(acl_user_admits(NULL, base_bytes_text("abc")));
    acl_user_release(on);
    acl_user_release(off);
    acl_user_release(none);
}

Test(acl_user, one_selector_has_to_allow_all_of_a_command)
{
    static const char two[] = "%R~r* +@all (%W~w* +@all)";
    cr_assert_eq(check("%R~r* %W~w* +copy", "copy r w"), ACL_ALLOWED);
    cr_assert_eq(check("%R~r* %W~w* +copy", "copy w r"), ACL_DENIED_KEY);
    cr_assert_eq(check("%R~r* %W~w* +copy", "get r"), ACL_DENIED_COMMAND);
    cr_assert_eq(check(two, "get r"), ACL_ALLOWED);
    cr_assert_eq(check(two, "copy r w"), ACL_DENIED_KEY);
    cr_assert_eq(check("+select|1", "select 1"), ACL_ALLOWED);
    cr_assert_eq(check("+select|1", "select 10"), ACL_DENIED_COMMAND);
}

Test(acl_user, a_pattern_of_channels_needs_the_same_pattern)
{
    cr_assert_eq(check("&a* +@all", "subscribe a ab"), ACL_ALLOWED);
    cr_assert_eq(check("&a* +@all", "subscribe a b"), ACL_DENIED_CHANNEL);
    cr_assert_eq(check("&a* +@all", "psubscribe a*"), ACL_ALLOWED);
    cr_assert_eq(check("&a? +@all", "psubscribe a*"), ACL_DENIED_CHANNEL);
}

/* The meaning of the rules decides whether a user opens a cluster, and not their text. */
Test(acl_user, opens_more_by_meaning)
{
    static const struct {
        const char *next, *present;
        bool opens;
    } rows[] = {
        {ACL_DEFAULT_TEXT, "on #" ABC " ~* &* +@all", true},
        {"on nopass sanitize-payload ~* &* +@all", "on #" ABC " ~* &* +@all", true},
        {"on nopass ~a* resetchannels -@all +get", "on #" ABC " ~* &* +@all", true},
        {"on nopass -@all (~* +@all)", "off nopass ~* &* +@all", true},
        {"on nopass ~* +@all -flushall", "on nopass ~* -@all +ping", true},
        {"on nopass -@all (~b* -@all +get)", "on nopass ~a* +@all", true},
        {"on nopass ~a* +@all", "on nopass %R~a* +@all", true},
        {"on nopass ~* +@all", "on nopass ~a* +@all", true},
        {"on nopass &a +@all", "on nopass &b +@all", true},
        {"on nopass -@all +select|1", "on nopass -@all +select|2", true},
        {"on nopass ~a* -@all +get", "on nopass ~a* -@all (~b* -@all +get)", true},
        {"on nopass newer-rule ~* +@all", "on #" ABC " ~* &* +@all", true},
        {"on #" ABC " newer-rule", ACL_DEFAULT_TEXT, false},
        {"on #" ABC " ~* &* +@all", "off -@all", false},
        {"off nopass ~* &* +@all", "on #" ABC " -@all", false},
        {"on nopass sanitize-payload ~* &* +@all", ACL_DEFAULT_TEXT, false},
        {ACL_DEFAULT_TEXT, "on nopass %RW~* &* +@all", false},
        {"on nopass %R~a* &c -@all +get +select|1", "on nopass ~a* &c -@all +@read +select|1",
         false},
    };
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        struct acl_user *next = user_of(rows[i].next), *present = user_of(rows[i].present);
        cr_expect_eq(acl_user_opens_more(next, present), rows[i].opens, "row %zu", i);
        acl_user_release(next);
        acl_user_release(present);
    }
}
