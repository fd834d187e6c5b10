#include "admin/services/follow/effect.h"

#include <string.h>

#include <criterion/criterion.h>

static struct base_bytes words[32];

static size_t split(const char *line)
{
    size_t count = 0;
    for (size_t size; *line != '\0'; line += size + (line[size] == ' ')) {
        size = strcspn(line, " ");
        words[count++] = base_bytes_of(line, size);
    }
    return count;
}

static struct admin_effect effect_of(const char *line)
{
    struct admin_error error = {};
    struct admin_effect effect = admin_effect_of(words, split(line), &error);
    cr_assert_eq(error.text[0] != '\0', effect.kind == ADMIN_EFFECT_REFUSED, "%s", line);
    return effect;
}

static void assert_written(const char *line, const char *expected)
{
    struct base_builder got = base_builder_empty(base_allocator_system()), want = got;
    admin_effect_write(words, split(line), &got);
    size_t count = split(expected);
    base_builder_format(&want, "*%zu\r\n", count);
    for (size_t i = 0; i < count; i++)
        base_builder_format(&want, "$%zu\r\n%.*s\r\n", words[i].size, (int)words[i].size,
                            words[i].data);
    cr_assert(base_bytes_equal(base_builder_bytes(&got), base_builder_bytes(&want)), "%s", line);
    cr_assert_leq(got.size, effect_of(line).size);
    base_builder_fini(&got);
    base_builder_fini(&want);
}

Test(effect, each_command_has_its_kind)
{
    static const struct {
        const char *line;
        enum admin_effect_kind kind;
    } cases[] = {
        {"PING", ADMIN_EFFECT_NONE},
        {"multi", ADMIN_EFFECT_NONE},
        {"PUBLISH news 1", ADMIN_EFFECT_NONE},
        {"SWAPDB 3 3", ADMIN_EFFECT_NONE},
        {"XADD k IDMP p 1 * a 1", ADMIN_EFFECT_NONE},
        {"XADD k MAXLEN 5 IDMPAUTO p * a 1", ADMIN_EFFECT_NONE},
        {"XADD k IDMP p * 5-0 * 1", ADMIN_EFFECT_WRITE},
        {"SELECT 300", ADMIN_EFFECT_SELECT},
        {"set k v", ADMIN_EFFECT_WRITE},
        {"PFCOUNT k", ADMIN_EFFECT_WRITE},
        {"XGROUP SETID k g 1-1 ENTRIESREAD -1", ADMIN_EFFECT_WRITE},
        {"FUNCTION FLUSH", ADMIN_EFFECT_WRITE},
        {"FLUSHDB ASYNC", ADMIN_EFFECT_FLUSHDB},
        {"flushall", ADMIN_EFFECT_FLUSHALL},
        {"SWAPDB 0 255", ADMIN_EFFECT_SWAPDB},
        {"SWAPDB 0 256", ADMIN_EFFECT_REFUSED},
        {"SELECT", ADMIN_EFFECT_REFUSED},
        {"SELECT -1", ADMIN_EFFECT_REFUSED},
        {"SET k", ADMIN_EFFECT_REFUSED},
        {"JSON.SET k $ 1", ADMIN_EFFECT_REFUSED},
        {"EVAL return 0", ADMIN_EFFECT_REFUSED},
        {"WATCH k", ADMIN_EFFECT_REFUSED},
        {"DISCARD", ADMIN_EFFECT_REFUSED},
        {"SHUTDOWN", ADMIN_EFFECT_REFUSED},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++)
        cr_assert_eq(effect_of(cases[i].line).kind, cases[i].kind, "%s", cases[i].line);
    cr_assert_eq(effect_of("SWAPDB 7 255").databases[1], 255);
    cr_assert_geq(effect_of("DEL a b c").key_count, 3);
}

/* Only the option goes, and no key, threshold or field of that name. */
Test(effect, a_trimming_loses_its_limit)
{
    assert_written("XADD k NOMKSTREAM MAXLEN = 5 LIMIT 9 1-1 limit 2",
                   "XADD k NOMKSTREAM MAXLEN = 5 1-1 limit 2");
    assert_written("XTRIM limit MINID = 1-1 limit 9 ACKED", "XTRIM limit MINID = 1-1 ACKED");
    assert_written("XADD k IDMP limit limit 1-1 limit 2", "XADD k IDMP limit limit 1-1 limit 2");
    assert_written("HSET k limit 2", "HSET k limit 2");
    assert_written("RESTORE-ASKING k 0 payload", "restore k 0 payload");
}

Test(effect, only_a_far_expiry_of_fields_moves)
{
#define FAR "9223372036854775807"
#define END "70368744177663"
    assert_written("HPEXPIREAT k " FAR " FIELDS 1 f", "HPEXPIREAT k " END " FIELDS 1 f");
    assert_written("PEXPIREAT k " FAR, "PEXPIREAT k " FAR);
    assert_written("PEXPIREAT k 5", "PEXPIREAT k 5");
    assert_written("SET pxat " FAR " IFEQ pxat PXAT " FAR, "SET pxat " FAR " IFEQ pxat PXAT " FAR);
    assert_written("MSETEX 1 pxat " FAR " pxat " FAR, "MSETEX 1 pxat " FAR " pxat " FAR);
    assert_written("RESTORE k " FAR " payload ABSTTL", "RESTORE k " FAR " payload ABSTTL");
    assert_written("HSETEX k FIELDS 1 pxat " FAR, "HSETEX k FIELDS 1 pxat " FAR);
}

Test(effect, only_the_last_expiry_stays)
{
    assert_written("MSETEX 1 ex px EX 100 XX EX 200 PXAT 5", "MSETEX 1 ex px XX PXAT 5");
    assert_written("MSETEX 1 k v EXAT 99999999999", "MSETEX 1 k v EXAT 99999999999");
}

Test(effect, known_commands)
{
    cr_assert(admin_effect_is_known(base_bytes_text("xgroup|create")));
    cr_assert(admin_effect_is_known(base_bytes_text("migrate")));
    cr_assert(admin_effect_is_known(base_bytes_text("restore-asking")));
    cr_assert_not(admin_effect_is_known(base_bytes_text("json.set")));
}
