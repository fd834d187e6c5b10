#include "tests/unit/lib/collection/lines.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/assert.h"
#include "lib/collection/commands/call.h"
#include "lib/collection/reply.h"
#include "lib/collection/words.h"

#define COUNT_OF(array) (sizeof(array) / sizeof((array)[0]))

static struct base_builder *emptied(struct base_builder *buffer)
{
    buffer->allocator = base_allocator_system();
    buffer->size = 0;
    return buffer;
}

/* ---- Reading ---- */

/* Appends the word that ends at a blank or a comma. Returns its end. */
static const char *word_expand(const char *at, long number, struct base_builder *words)
{
    static struct base_builder word;
    for (emptied(&word); *at != '\0' && *at != ' ' && *at != ',';) {
        if (*at == '*' && word.size > 0 && at[1] > '0' && at[1] <= '9') {
            size_t more = strtoul(at + 1, (char **)&at, 10) - 1;
            uint8_t letter = word.data[word.size - 1];
            memset(base_builder_grow(&word, more), letter, more);
        } else if (*at++ == '#' && number >= 0) {
            base_builder_format(&word, "%ld", number);
        } else {
            *base_builder_grow(&word, 1) = (uint8_t)at[-1];
        }
    }
    collection_word_append(words, base_builder_bytes(&word));
    return at;
}

static const char *words_expand(const char *at, struct base_builder *words)
{
    char *list;
    long first = strtol(at, &list, 10);
    if (strncmp(list, "..", 2) != 0)
        return word_expand(at, -1, words);
    for (long i = first, last = strtol(list + 2, &list, 10); i <= last; i++) {
        at = list;
        do
            at = word_expand(at + 1, i, words);
        while (*at == ',');
    }
    return at;
}

struct line line_read(const char *text)
{
    static const char *const names[] = {
#define CALL(name, number, function, arity, effect, traits) [number] = #name,
#include "lib/collection/commands/commands.def"
#undef CALL
    };
    static struct base_builder words;
    static struct base_bytes args[LINE_WORDS_MAX];
    struct line line = {.id = 1, .args = args};
    size_t size = strcspn(text, " "), first = size;
    if (text[0] == 'X' && strncmp(text, "XADD", 4) != 0)
        first = strcspn(text, "_ ");
    while (strlen(names[line.id]) != size || memcmp(names[line.id], text, size) != 0) {
        line.id++;
        TORC_ASSERT(line.id < COUNT_OF(names));
    }
    collection_word_append(emptied(&words), base_bytes_of(text, first));
    for (text += first; *text != '\0';)
        text = words_expand(text + 1, &words);
    for (size_t at = 0; collection_word_next(base_builder_bytes(&words), &at, &args[line.count]);) {
        line.count++;
        TORC_ASSERT(line.count < LINE_WORDS_MAX);
    }
    return line;
}

struct wire_op line_call(const char *text)
{
    static const enum wire_op_type types[] = {WIRE_OP_CALL_READ, WIRE_OP_CALL_WRITE,
                                              WIRE_OP_CALL_ADD};
    static struct base_builder value;
    struct line line = line_read(text);
    const struct collection_command *command = collection_command(line.id);
    uint64_t id = collection_call_write(line.id, line.args, line.count, emptied(&value));
    uint8_t flags = 0;
    if (id == COLLECTION_XADD_IDMP || collection_command_is(command, COLLECTION_LEVEL_18))
        flags = WIRE_OP_FIELDS;
    if (collection_command_is(command, COLLECTION_RANGE))
        flags = WIRE_OP_RANGE | (command->effect == COLLECTION_READS ? WIRE_OP_RETURN_OLD : 0);
    return (struct wire_op){.type = types[command->effect],
                            .flags = flags,
                            .key = line.args[1],
                            .value = base_builder_bytes(&value),
                            .a = id,
                            .b = collection_command_weight(command, line.args, line.count)};
}

const char *line_of_reply(struct base_bytes reply)
{
    static struct base_builder text;
    struct collection_part part;
    size_t at = 0;
    for (emptied(&text); collection_part_next(reply, &at, &part);) {
        base_builder_format(&text, "%s%.*s", text.size > 0 ? " " : "", part.kind != COLLECTION_BULK,
                            &(char){(char)part.kind});
        if (strchr("i*~%pm", (int)part.kind) != NULL)
            base_builder_format(&text, "%" PRId64, part.number);
        if (strchr("degk", (int)part.kind) != NULL)
            base_builder_format(&text, "%.17g", part.score);
        base_builder_append(&text, part.text);
    }
    TORC_ASSERT(at == reply.size);
    *base_builder_grow(&text, 1) = 0;
    return (const char *)text.data;
}

/* ---- Making ---- */

/* %h, %l, %s, %z and %x are keys of the five types. %n is a number up to the size, %i may also be negative,
 * %c is a small count, %m a member, and %r a range of numbers. */
/* clang-format off */
static const char *const patterns[] = {
    "HSET %h %m %m", "HSET %h %r:#,%m", "HMSET %h %m 1", "HSETNX %h %m 2", "HINCRBY %h %m %i",
    "HINCRBYFLOAT %h %m 0.5", "HDEL %h %m %r:#", "HGET %h %m", "HMGET %h %r:#", "HEXISTS %h %m",
    "HSTRLEN %h %m", "HLEN %h", "HGETALL %h", "HKEYS %h", "HVALS %h", "HRANDFIELD %h %i WITHVALUES",
    "HSCAN %h %n00000000 COUNT %n MATCH *1",
    "HEXPIRE %h 0 XX FIELDS 2 %m %m", "HPEXPIRE %h 0 FIELDS 1 %n", "HEXPIREAT %h 900000%n FIELDS 30 0..29:#",
    "HPEXPIREAT %h 900000000%n LT FIELDS 3 %m %m %n", "HPERSIST %h FIELDS 2 %m %n", "HTTL %h FIELDS 1 none",
    "HPTTL %h FIELDS 1 none", "HEXPIRETIME %h FIELDS 2 %m %n", "HPEXPIRETIME %h FIELDS 9 1..9:#",
    "HGETDEL %h FIELDS 2 %m %n", "HGETEX %h EXAT 900000%n FIELDS 2 %m %n",
    "HSETEX %h PXAT 900000000%n FIELDS 2 %m %m %n %m",
    "LPUSH %l %r:#", "RPUSH %l %m %r:#", "LPUSHX %l %m", "RPUSHX %l %m", "LPOP %l", "RPOP %l %c",
    "LLEN %l", "LINDEX %l %i", "LSET %l %i %m", "LTRIM %l %c -%c", "LTRIM %l %c %n", "LRANGE %l %i %i",
    "LINSERT %l AFTER %m %m", "LREM %l %i %m", "LREM %l 0 %m", "LPOS %l %m RANK -1 COUNT %c",
    "LMOVE %l %l LEFT RIGHT", "RPOPLPUSH %l %l", "LMPOP 2 %l %l LEFT COUNT %n", "BLPOP %l %l 0",
    "BRPOP %l 1", "BLMOVE %l %l RIGHT RIGHT 0", "BRPOPLPUSH %l %l 0", "BLMPOP 0 1 %l RIGHT COUNT %c",
    "SORT %l LIMIT %n %n DESC", "SORT %l BY a*->1 GET # GET a*->2 ALPHA STORE %l", "SORT_RO %z BY no",
    "SADD %s %m", "SADD %s %r:#", "SREM %s %r:#", "SPOP %s", "SPOP %s %n", "SISMEMBER %s %m",
    "SMISMEMBER %s %r:#", "SCARD %s", "SMEMBERS %s", "SRANDMEMBER %s %i", "SSCAN %s 0 COUNT %n",
    "SMOVE %s %s %m", "SINTER %s %s", "SUNION %s %s", "SDIFF %s %s", "SINTERCARD 2 %s %s LIMIT %n",
    "SINTERSTORE %s %s %s", "SUNIONSTORE %s %s %s", "SDIFFSTORE %s d e",
    "ZADD %z %i %m", "ZADD %z GT CH %r:%n,#", "ZINCRBY %z %i.5 %m", "ZREM %z %r:#", "ZPOPMIN %z %n",
    "ZPOPMAX %z %c", "ZSCORE %z %m", "ZMSCORE %z %r:#", "ZCARD %z", "ZRANK %z %m", "ZREVRANK %z %m",
    "ZCOUNT %z (%i %n", "ZLEXCOUNT %z [%m +", "ZRANGE %z %n %i BYSCORE REV LIMIT %c %i",
    "ZREVRANGE %z %i %i WITHSCORES", "ZRANGEBYSCORE %z %i +inf", "ZREVRANGEBYSCORE %z %n %i",
    "ZRANGEBYLEX %z - (%m", "ZREVRANGEBYLEX %z + [%m LIMIT %c %n", "ZREMRANGEBYRANK %z %n %n",
    "ZREMRANGEBYSCORE %z %n %n", "ZREMRANGEBYLEX %z [%m [%m", "ZRANDMEMBER %z %i WITHSCORES",
    "ZSCAN %z 0 COUNT %n", "ZRANGESTORE %z %z %c -%c", "ZINTER 2 %z %s WITHSCORES", "ZUNION 2 %z %z",
    "ZDIFF 2 %z %z", "ZINTERCARD 2 %z %z", "ZINTERSTORE %z 2 %z %z AGGREGATE MAX",
    "ZUNIONSTORE %z 2 %z %s WEIGHTS 0.5 %c", "ZDIFFSTORE %z 2 f g", "ZMPOP 2 %z %z MAX COUNT %c",
    "BZPOPMIN %z 0", "BZPOPMAX %z %z 0", "BZMPOP 0 1 %z MIN COUNT %c",
    "GEOADD %z CH -179.9%n -85.0%c %m", "GEOPOS %z %r:#", "GEOHASH %z %m", "GEODIST %z %m %m ft",
    "GEOSEARCH %z FROMLONLAT -180 -85.05 BYBOX %n %n km COUNT 1%c ANY", "GEORADIUS_RO %z -180 -85 %n km",
    "GEOSEARCHSTORE %z %z FROMMEMBER %n BYRADIUS %n m", "GEORADIUS %z -180 -85 %n km STOREDIST %z",
    "GEORADIUSBYMEMBER %z %n %c m DESC", "GEORADIUSBYMEMBER_RO %z %n %c m WITHDIST COUNT 9",
    "XADD %x %n-* f %m", "XADD %x MAXLEN ~ %n %n0-* f %m", "XDEL %x %r:1-#", "XTRIM %x MINID 1-%n",
    "XACK %x g %r:1-#", "XLEN %x", "XRANGE %x 1-%n + COUNT %n", "XREVRANGE %x (1-%n -",
    "XSETID %x %n-%n", "XPENDING %x g", "XPENDING %x g IDLE %c - + %n", "XPENDING %x g 1-%n + %n c0",
    "XCLAIM %x g c%n 0 %r:1-# FORCE", "XAUTOCLAIM %x g c%c 0 1-%n COUNT %n", "XREAD STREAMS %x 1-%n",
    "XREADGROUP GROUP g c%c COUNT %n STREAMS %x >", "XREADGROUP GROUP g c0 STREAMS %x 1-%n",
    "XGROUP_CREATE %x g%c 0 MKSTREAM", "XGROUP_SETID %x g 1-%n", "XGROUP_DESTROY %x g",
    "XGROUP_CREATECONSUMER %x g %m", "XGROUP_DELCONSUMER %x g c%c", "XINFO_STREAM %x",
    "XINFO_STREAM %x FULL COUNT %n", "XINFO_GROUPS %x", "XINFO_CONSUMERS %x g",
    "XDELEX %x DELREF IDS 2 1-%n 1-%n", "XACKDEL %x g ACKED IDS 2 1-%n 1-%n", "XTRIM %x MAXLEN %n ACKED",
    "XADD %x DELREF MINID 1-%n %n-* f v", "XNACK %x g FAIL IDS 3 1-%n 1-%n 1-%n FORCE",
    "XREADGROUP GROUP g c%c COUNT %n CLAIM %c STREAMS %x >", "XADD_IDMP %x IDMP %c %m * f v",
    "XCFGSET %x IDMP-MAXSIZE 1%c", "XIDMPRECORD %x p %m 1-%n",
};
/* clang-format on */

static unsigned up_to(struct base_prng *prng, size_t most)
{
    return (unsigned)base_prng_range(prng, 0, most);
}

static void placeholder_write(struct base_prng *prng, char letter, unsigned size,
                              struct base_builder *text)
{
    static const char types[] = "hlszx", keys[][3] = {"aa", "bc", "de", "fg", "hh"};
    const char *type = strchr(types, letter);
    unsigned number = up_to(prng, letter == 'c' ? 3 : size);
    if (type != NULL)
        *base_builder_grow(text, 1) =
            (uint8_t)(up_to(prng, 99) == 0 ? 'a' + (int)number % 8
                                           : keys[type - types][number % 2]);
    else if (letter == 'r')
        base_builder_format(text, "%u..%u", number, number + up_to(prng, size / 4));
    else if (letter == 'm' && up_to(prng, 5) == 0)
        base_builder_format(text, "x*%u-%u", 1 + 150 * up_to(prng, 2), number % 8);
    else
        base_builder_format(text, "%s%u", letter == 'i' && up_to(prng, 1) ? "-" : "", number);
}

const char *line_random(struct base_prng *prng, char type, unsigned size)
{
    static struct base_builder text;
    const char *at, wanted[] = {'%', type, '\0'};
    do
        at = patterns[up_to(prng, COUNT_OF(patterns) - 1)];
    while (strstr(at, wanted) == NULL);
    for (emptied(&text); *at != '\0'; at++) {
        if (*at == '%')
            placeholder_write(prng, *++at, size, &text);
        else
            *base_builder_grow(&text, 1) = (uint8_t)*at;
    }
    *base_builder_grow(&text, 1) = 0;
    return (const char *)text.data;
}

const char *line_filling(size_t i, unsigned size)
{
    static char text[LINE_SIZE_MAX];
    const struct {
        const char *format;
        unsigned number;
    } first[] = {{"HSET a 0..%u:#,#", size},      {"RPUSH b 0..%u:#", size},
                 {"LPUSH c 0..%u:#,1", size / 2}, {"SADD d 0..%u:# x", size},
                 {"SADD e 0..%u:#0", size / 4},   {"ZADD f 0..%u:#,#", size},
                 {"ZADD g 0..%u:0,#0", size / 4}, {"XGROUP_CREATE h g %u MKSTREAM", 0}};
    size_t entry = i - COUNT_OF(first), reading = entry - size;
    if (i < COUNT_OF(first))
        snprintf(text, sizeof(text), first[i].format, first[i].number);
    else if (entry < size)
        snprintf(text, sizeof(text), "XADD h 1-%zu f v", entry);
    else if (reading < size / 8) /* Consumer c0 gets every other batch. */
        snprintf(text, sizeof(text), "XREADGROUP GROUP g c%zu COUNT 6 STREAMS h >",
                 reading % 2 * reading);
    else
        return NULL;
    return text;
}
