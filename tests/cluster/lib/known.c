#include "tests/cluster/lib/known.h"

#include <fnmatch.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "tests/cluster/lib/known_later.h"
#include "tests/cluster/lib/redis.h"

enum { PREFIX_SIZE = 6144, LINES_MAX = 1 << 16, SECONDS_APART_MAX = 5 };

#define TTL_S_MAX 9.2233e15 /* A longer time to live may overflow with the clock of a shard. */
#define CLOCK_ID  "$15\r\n*-?\r\n" /* A stream id with the present time. */

static const struct known knowns[] = {
    {"*", "-ERR invalid expire time in*", "*", TTL_S_MAX, false, "SET k v EX 9223360000000000"},
    {"@7 bitcount", "-ERR *", ":0*", 0, true, "BITCOUNT nope abc 1"},
    {"@7 bitpos", "-ERR *", ":*", 0, true, "BITPOS nope 0 abc"},
    {"@78 getex", "-ERR *", "[$_]*", 0, true, "GETEX nope EX abc"},
    {"@7 restore", "+OK*", "-ERR DUMP payload version*", 0, true,
     "RESTORE k 0 \"\\x00\\x05hello\\x0b\\x00\\x0a\\xadb\\x05\\x98\\xab\\xc9\\x83\""},
    {"*incrbyfloat", "~", "~", 0, false, "SET k 200\nINCRBYFLOAT k 5.6"},
    {"*incrbyfloat", "-ERR * float*", "$*", 0, false, "INCRBYFLOAT nope 0x1p3"},
    {"incrbyfloat", "-ERR increment would *", "-ERR value is not a valid float*", 0, true,
     "SET k abc\nINCRBYFLOAT k inf"},
    {"incrbyfloat", "-ERR value is not a valid float*", "-ERR increment would *", 0, true,
     "SET k inf\nINCRBYFLOAT k 1"},
    {"object|encoding", "$*", "$*", 0, true, "SET k v\nAPPEND k w\nOBJECT ENCODING k"},
    {"object|idletime", "-ERR idle time not tracked*", ":*", 0, true, "SET k v\nOBJECT IDLETIME k"},
    {"@7 object|refcount", ":1*", ":*", 0, true, "SET k 1\nOBJECT REFCOUNT k"},
    {"@89 object|refcount", "*:1\r\n", "*:[2-9]\r\n", 0, true,
     "MULTI\nSETNX k mynewtext\nOBJECT REFCOUNT k\nEXEC"},
    {"lcs", "-ERR the values are too long for LCS: *", "*", 0, true,
     "SETRANGE k 2000 x\nSETRANGE j 2000 x\nLCS k j LEN"},
    {"incr", "-ERR the string has grown beyond*", "-ERR value is not an integer*", 0, true,
     "SETRANGE big 9000000 x\nINCR big"},
    {"@7 memory|usage", "[$_]*", ":*", 0, true, "SET k v PXAT 1\nMEMORY USAGE k"},
    {"@7 dbsize", "<", "<", 0, true, "SET k v PXAT 1\nDBSIZE"},
    {"swapdb", "-ERR Command not allowed inside a*", "+QUEUED*", 0, false, "MULTI\nSWAPDB 0 1"},
    {"swapdb", "-ERR This *command is not allowed from script*", "*", 0, false,
     "EVAL \"return redis.call('swapdb', 0, 1)\" 0"},
    {"@78 client|reply", "-ERR Command not allowed inside a*", "+QUEUED*", 0, false,
     "MULTI\nCLIENT REPLY ON"},
    {"@7 client|setinfo", "*", "-ERR *", 0, true, "CLIENT SETINFO LIB-NAME x"},
    /* torc reads further words as the filters of Valkey, so it may find another mistake first. */
    {"@78 client|list", "-ERR *", "-ERR *", 0, true, "CLIENT LIST TYPE foo TYPE"},
    {"client|order", "*", "-ERR *", 0, true, "CLIENT ORDER DEFAULT"},
    {"client|readcache", "*", "-ERR *", 0, true, "CLIENT READCACHE OFF"},
    {"client|tracking", "*-ERR CLIENT TRACKING ON must come before*", "*", 0, false,
     "MULTI\nCLIENT TRACKING ON PREFIX a\nEXEC"},
    {"@7 @(b[lr]pop|brpoplpush|blmove|bzpopm??|wait)", "*",
     "-ERR This Redis command is not allowed from script*", 0, false,
     "EVAL \"return redis.call('blpop', 'k', 1)\" 0"},
    {"pfcount", "*", "-ERR Write commands are not allowed*", 0, true,
     "EVAL_RO \"return redis.call('pfcount', 'k')\" 0"},
    {"@7 xread*", "*", "-ERR xread* command is not allowed with BLOCK*", 0, false,
     "EVAL \"return redis.call('xread', 'block', 1, 'streams', 'k', 0)\" 0"},
    {"wait", ":1*", ":0*", 0, true, "WAIT 0 0"},
    {"@7 bit[cp]*", "-ERR *", "-WRONGTYPE *", 0, true, "SADD k 1\nBITCOUNT k abc 1"},
    {"@78 getex", "-ERR *", "-WRONGTYPE *", 0, true, "SADD k 1\nGETEX k EX abc"},
    {"*incrbyfloat", "-ERR *", "-WRONGTYPE *", 0, true, "SADD k 1\nINCRBYFLOAT k abc"},
    {"lcs", "-ERR *", "-ERR The specified keys must *", 0, true, "SADD k 1\nLCS k k FOO"},
    {"setrange", "-ERR *", "-WRONGTYPE *", 0, true, "SADD k 1\nSETRANGE k 4294967296 x"},
    {"hincrbyfloat", "-ERR value is not a valid float*", "-ERR [hi]*", 0, true,
     "HSET k f abc\nHINCRBYFLOAT k f 0x1p3"},
    {"?rand*", "#", "#", 0, true, "SADD k 1 2 3 4 5 6 7 8 9\nSRANDMEMBER k"},
    {"spop", "#", "#", 0, false, "SADD k 1 2 3 4 5 6 7 8 9\nSPOP k"},
    {"xadd", CLOCK_ID, CLOCK_ID, 0, false, "XADD k * f v"},
    /* The patterns end at a zero byte, with which the payload of a string begins. */
    {"dump", "$*\r\n?*", "$*\r\n?*", 0, true, "RPUSH k 1\nDUMP k"},
    /* Redis refuses a weight that is out of range, and at times fails for that of an earlier command. */
    {"sort*", "*", "-ERR One or more scores *", 0, false, "RPUSH k 1e400\nSORT k"},
    /* These are only witnesses, for without_minus_zero and known_watch_differs. */
    {"zincrby", "$1\r\n0\r\n", "$2\r\n-0\r\n", 0, true, "ZINCRBY k -0 a"},
    {"@78 watch", "[*]0*", "[*]-1*", 0, false, "RPUSH k a\nWATCH k\nLTRIM k 0 -1\nMULTI\nEXEC"},
    {"watch", "[*]-1*", "[*]0*", 0, false,
     "XADD k 1 f v\nWATCH k\nXGROUP CREATE k g 0\nMULTI\nEXEC"},
};

const struct known *known_at(size_t i)
{
    static const struct known_part own = {knowns, sizeof(knowns) / sizeof(knowns[0])};
    static const struct known_part *const parts[] = {&own, &known_later, &known_fields,
                                                     &known_streams, &known_newer};
    for (size_t part = 0; part < sizeof(parts) / sizeof(parts[0]); i -= parts[part++]->count) {
        if (i < parts[part]->count)
            return &parts[part]->rows[i];
    }
    return NULL;
}

static bool matches(const char *pattern, struct base_bytes reply)
{
    char text[PREFIX_SIZE];
    snprintf(text, sizeof(text), "%.*s", (int)reply.size, (const char *)reply.data);
    return fnmatch(pattern, text, FNM_NOESCAPE) == 0;
}

/* Returns the number in a bulk reply, or NAN if it has none. */
static long double number_of(struct base_bytes reply)
{
    char text[PREFIX_SIZE], *end = NULL;
    snprintf(text, sizeof(text), "%.*s", (int)reply.size, (const char *)reply.data);
    char *line = strchr(text, '\n');
    if (text[0] != '$' || line == NULL)
        return NAN;
    long double number = strtold(line + 1, &end);
    return end > line + 1 && *end == '\r' ? number : NAN;
}

bool known_nearly(struct base_bytes torc, struct base_bytes redis, long double size)
{
    long double a = number_of(torc), b = number_of(redis);
    return fabsl(a - b) <= 1e-16L + fmaxl(fabsl(a), size) * 1e-18L;
}

static long long integer_of(struct base_bytes reply)
{
    return reply.data[0] == ':' ? strtoll((const char *)reply.data + 1, NULL, 10) : -1;
}

bool known_is_nil(struct base_bytes reply)
{
    return reply.data[0] == '_' || (reply.size > 1 && reply.data[1] == '-');
}

static bool same_count(struct base_bytes torc, struct base_bytes redis)
{
    if (torc.data[0] != redis.data[0] || torc.data[0] == '-' || known_is_nil(torc) ||
        known_is_nil(redis))
        return false;
    return torc.data[0] == '$' || strtol((const char *)torc.data + 1, NULL, 10) ==
                                      strtol((const char *)redis.data + 1, NULL, 10);
}

bool known_watch_differs(const struct grammar *grammar)
{
    static const char *const names[] = {"ltrim",      "setbit", "bitfield", "xgroup*",
                                        "xreadgroup", "xack",   "x*claim",  "xsetid"};
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        if (fnmatch(names[i], grammar->name, 0) == 0)
            return true;
    }
    return false;
}

bool known_explains(const struct known *known, struct base_bytes torc, struct base_bytes redis)
{
    if (strcmp(known->torc, "~") == 0)
        return known_nearly(torc, redis, 0);
    if (strcmp(known->torc, "<") == 0)
        return integer_of(torc) < integer_of(redis);
    if (strcmp(known->torc, "#") == 0)
        return same_count(torc, redis);
    return matches(known->torc, torc) && matches(known->redis, redis);
}

const struct known *known_of(const struct grammar_command *command, struct base_bytes torc,
                             struct base_bytes redis)
{
    double number_max = 0;
    for (size_t i = 1; i < command->count; i++) {
        char text[32];
        struct base_bytes word = grammar_word(command, i);
        snprintf(text, sizeof(text), "%.*s", (int)word.size, (const char *)word.data);
        double number = fabs(strtod(text, NULL));
        number_max = number > number_max ? number : number_max;
    }
    const struct known *known;
    for (size_t i = 0; (known = known_at(i)) != NULL; i++) {
        const char *names = grammar_for(known->command, command->theme.server);
        if (names != NULL && fnmatch(names, command->grammar->name, FNM_EXTMATCH) == 0 &&
            number_max >= known->number_min && known_explains(known, torc, redis))
            return known;
    }
    return NULL;
}

static int line_compare(const void *a, const void *b)
{
    return base_bytes_compare(*(const struct base_bytes *)a, *(const struct base_bytes *)b);
}

/* Sorts the lines of a reply. Returns their number. */
static size_t lines_of(struct base_bytes reply, struct base_bytes ret_lines[LINES_MAX])
{
    size_t count = 0;
    const uint8_t *at = reply.data, *end = at + reply.size, *line;
    while (at < end && count < LINES_MAX && (line = memchr(at, '\n', (size_t)(end - at))) != NULL) {
        ret_lines[count++] = base_bytes_of(at, (size_t)(line - at));
        at = line + 1;
    }
    qsort(ret_lines, count, sizeof(ret_lines[0]), line_compare);
    return count;
}

static bool same_lines(struct base_bytes torc, struct base_bytes redis)
{
    static struct base_bytes a[LINES_MAX], b[LINES_MAX];
    size_t count = lines_of(torc, a);
    bool same = count == lines_of(redis, b);
    for (size_t i = 0; same && i < count; i++)
        same = base_bytes_equal(a[i], b[i]);
    return same;
}

/* After many deletions, SCAN stops early whatever COUNT says. Then its cursor is not 0, and its keys
 * must be among Redis's. */
static bool is_part_of_scan(struct base_bytes torc, struct base_bytes redis)
{
    static struct base_bytes lines[LINES_MAX];
    if (!matches("[*]2\r\n$1?\r\n*", torc) || redis.data[0] != '*')
        return false;
    for (size_t i = lines_of(torc, lines); i-- > 0;) {
        bool is_key = matches("[{l]*", lines[i]);
        if (is_key && memmem(redis.data, redis.size, lines[i].data, lines[i].size) == NULL)
            return false;
    }
    return true;
}

static bool same_time(bool in_ms, struct base_bytes torc, struct base_bytes redis)
{
    long long a = integer_of(torc), b = integer_of(redis);
    long long apart_max = SECONDS_APART_MAX * (in_ms ? 1000 : 1);
    return a >= 0 && b >= 0 && llabs(a - b) <= apart_max;
}

/* Removes the first line from `rest`, and returns it. */
static struct base_bytes line_take(struct base_bytes *rest)
{
    const uint8_t *end = memchr(rest->data, '\n', rest->size);
    struct base_bytes line =
        base_bytes_of(rest->data, end == NULL ? rest->size : (size_t)(end - rest->data) + 1);
    *rest = base_bytes_of(rest->data + line.size, rest->size - line.size);
    return line;
}

static bool same_times(const char *name, struct base_bytes torc, struct base_bytes redis)
{
    bool in_ms = name[0] == 'p' || strncmp(name, "hp", 2) == 0;
    while (torc.size > 0 && redis.size > 0) {
        struct base_bytes a = line_take(&torc), b = line_take(&redis);
        if (!base_bytes_equal(a, b) && !same_time(in_ms, a, b))
            return false;
    }
    return torc.size == redis.size;
}

static bool is_seen_earlier(struct base_bytes field, long long torc, long long redis,
                            uint64_t unseen_ms)
{
    bool is_idle = matches("idle\r\n", field);
    if (torc < 0 || redis < 0 || !(is_idle || matches("seen-time\r\n", field)))
        return false;
    long long earlier_ms = is_idle ? torc - redis : redis - torc;
    return earlier_ms > 0 && (uint64_t)earlier_ms <= unseen_ms;
}

/* A time follows its name, or stands before the number of deliveries. */
static bool same_but_times(struct base_bytes torc, struct base_bytes redis, uint64_t unseen_ms)
{
    struct base_bytes before = base_bytes_text("");
    while (torc.size > 0 && redis.size > 0) {
        struct base_bytes a = line_take(&torc), b = line_take(&redis);
        if (!base_bytes_equal(a, b) && !matches("radix-tree-*", before) &&
            !is_seen_earlier(before, integer_of(a), integer_of(b), unseen_ms)) {
            bool is_time = matches("idle\r\n", before) || matches("inactive\r\n", before) ||
                           matches("active-time\r\n", before) || matches("seen-time\r\n", before) ||
                           (redis.size > 0 && redis.data[0] == ':');
            if (!is_time || !same_time(true /* in_ms */, a, b))
                return false;
        }
        before = b;
    }
    return torc.size == redis.size;
}

/* Copies a reply, with 0 for each score -0. */
static struct base_bytes without_minus_zero(struct base_bytes reply, uint8_t *copy)
{
    size_t size = 0;
    while (reply.size > 0) {
        struct base_bytes line = line_take(&reply);
        if (base_bytes_equal(line, base_bytes_text(",-0\r\n"))) {
            line = base_bytes_text(",0\r\n");
        } else if (base_bytes_equal(line, base_bytes_text("$2\r\n")) &&
                   memcmp(reply.data, "-0", 2) == 0) {
            (void)line_take(&reply);
            line = base_bytes_text("$1\r\n0\r\n");
        }
        memcpy(copy + size, line.data, line.size);
        size += line.size;
    }
    return base_bytes_of(copy, size);
}

bool known_same(const struct grammar *grammar, struct base_bytes torc, struct base_bytes redis,
                uint64_t unseen_ms)
{
    static uint8_t torc_copy[REDIS_REPLY_MAX], redis_copy[REDIS_REPLY_MAX];
    if (grammar->name[0] == 'z' || strncmp(grammar->name, "bz", 2) == 0) {
        torc = without_minus_zero(torc, torc_copy);
        redis = without_minus_zero(redis, redis_copy);
    }
    if (base_bytes_equal(torc, redis))
        return true;
    switch (grammar->reply) {
    case GRAMMAR_TIME:
        return same_times(grammar->name, torc, redis);
    case GRAMMAR_UNORDERED:
        return same_lines(torc, redis) ||
               (strcmp(grammar->name, "scan") == 0 && is_part_of_scan(torc, redis));
    case GRAMMAR_STREAM:
        return same_but_times(torc, redis, unseen_ms);
    case GRAMMAR_ERRORS:
        return torc.data[0] != '-' && torc.data[0] == redis.data[0] &&
               known_is_nil(torc) == known_is_nil(redis);
    case GRAMMAR_SAME:
    case GRAMMAR_CLOSES:
        break;
    }
    return false;
}
