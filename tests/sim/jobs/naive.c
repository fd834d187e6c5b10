#include "tests/sim/jobs/naive.h"

#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/assert.h"
#include "lib/base/hash.h"

enum { WORDS_MAX = 64 };

/* One command. Its words and those of the reply end with a blank. */
struct run {
    struct naive *model;
    const struct naive_step *step;
    const char *words[WORDS_MAX];
    int32_t count;
    struct naive_key *key; /* The first one. */
    const char *reply;     /* The part that is not compared yet. */
    bool differs;
};

/* Some elements are integers, for flat sets. A few are larger than a page. */
void naive_word(int32_t name, char ret_word[NAIVE_WORD_SIZE])
{
    size_t dots = name % 64 == 1 ? 140 : (size_t)name % 4 * 8;
    size_t size = (size_t)snprintf(ret_word, NAIVE_WORD_SIZE, "%d", name);
    memset(ret_word + size, '.', dots);
    ret_word[size + dots] = '\0';
}

/* ---- Words ---- */

static bool is(const char *word, const char *text)
{
    size_t size = strlen(text);
    return strncmp(word, text, size) == 0 && word[size] == ' ';
}

static int32_t number_of(const char *word)
{
    return (int32_t)strtol(word, NULL, 10);
}

static int32_t number_at(const struct run *run, int32_t index)
{
    return number_of(run->words[index]);
}

/* All ids begin with "1-". */
static int32_t id_at(const struct run *run, int32_t index)
{
    return number_of(run->words[index] + 2);
}

static struct naive_key *key_at(const struct run *run, int32_t index)
{
    return &run->model->keys[strchr(run->words[index], ' ')[-1] - '0'];
}

static void reply_text(struct run *run, const char *text)
{
    if (run->reply == NULL)
        return;
    run->differs |= !is(run->reply, text);
    run->reply = run->differs ? NULL : run->reply + strlen(text) + 1;
}

static void reply_format(struct run *run, const char *prefix, int32_t number)
{
    char text[NAIVE_WORD_SIZE];
    snprintf(text, sizeof(text), "%s%d", prefix, number);
    reply_text(run, text);
}

static void reply_number(struct run *run, int32_t number)
{
    reply_format(run, "", number);
}

static void reply_name(struct run *run, int32_t name)
{
    char word[NAIVE_WORD_SIZE];
    naive_word(name, word);
    reply_text(run, word);
}

/* False: the key has another type, and the error is the reply. */
static bool fits(struct run *run, const struct naive_key *key, enum naive_type type)
{
    if (key->type == NAIVE_NONE || key->type == (int32_t)type)
        return true;
    reply_text(run, "WRONGTYPE");
    return false;
}

/* ---- Arrays ---- */

static size_t used_size(const struct naive_key *key)
{
    return offsetof(struct naive_key, elements) + (size_t)key->count * sizeof(key->elements[0]);
}

static void clear(struct naive_key *key)
{
    memset(key, 0, offsetof(struct naive_key, elements));
}

static void insert(struct naive_key *key, enum naive_type type, int32_t at,
                   struct naive_element element)
{
    TORC_ASSERT(key->count < NAIVE_ELEMENTS_MAX);
    key->type = (int32_t)type;
    for (int32_t i = key->count++; i > at; i--)
        key->elements[i] = key->elements[i - 1];
    key->elements[at] = element;
}

static struct naive_element take(struct naive_key *key, int32_t at)
{
    struct naive_element element = key->elements[at];
    for (key->count--; at < key->count; at++)
        key->elements[at] = key->elements[at + 1];
    return element;
}

/* Returns -1 if no element has the name. */
static int32_t find(const struct naive_key *key, int32_t name)
{
    for (int32_t i = 0; i < key->count; i++) {
        if (key->elements[i].name == name)
            return i;
    }
    return -1;
}

static bool drop(struct naive_key *key, int32_t name)
{
    int32_t at = find(key, name);
    if (at >= 0)
        (void)take(key, at);
    return at >= 0;
}

/* Keeps a sorted set in the order of its scores, and all else in that of the names. True: it has added. */
static bool put(struct naive_key *key, enum naive_type type, struct naive_element element)
{
    bool is_new = !drop(key, element.name);
    int32_t at = 0;
    for (const struct naive_element *other = key->elements; at < key->count; at++, other++) {
        if (type == NAIVE_ZSET && other->value != element.value ? other->value > element.value
                                                                : other->name > element.name)
            break;
    }
    insert(key, type, at, element);
    return is_new;
}

static int32_t index_at(const struct run *run, int32_t index)
{
    return number_at(run, index) + (number_at(run, index) < 0 ? run->key->count : 0);
}

/* Returns true if the rank is in the range of the command's words 2 and 3. */
static bool is_in_range(const struct run *run, int32_t rank)
{
    return rank >= index_at(run, 2) && rank <= index_at(run, 3);
}

/* Removes the ranks inside that range, or those outside. Returns their number. */
static int32_t range_remove(struct run *run, bool inside)
{
    int32_t kept = 0, count = run->key->count;
    for (int32_t i = 0; i < count; i++) {
        if (is_in_range(run, i) != inside)
            run->key->elements[kept++] = run->key->elements[i];
    }
    run->key->count = kept;
    return count - kept;
}

/* ---- Commands of several types ---- */

static void length(struct run *run)
{
    reply_number(run, run->key->count);
}

static void range(struct run *run)
{
    for (int32_t i = 0; i < run->key->count; i++) {
        if (!is_in_range(run, i))
            continue;
        reply_name(run, run->key->elements[i].name);
        if (run->key->type == NAIVE_ZSET)
            reply_number(run, run->key->elements[i].value);
    }
}

/* The elements of sets and hashes come in any order. */
static void list_all(struct run *run)
{
    struct naive_key rest;
    memcpy(&rest, run->key, used_size(run->key));
    while (rest.count > 0 && run->reply != NULL) {
        int32_t at = find(&rest, number_of(run->reply));
        struct naive_element element = take(&rest, at < 0 ? 0 : at);
        reply_name(run, element.name);
        if (rest.type == NAIVE_HASH)
            reply_number(run, element.value);
    }
}

static void remove_named(struct run *run)
{
    int32_t count = 0;
    for (int32_t i = 2; i < run->count; i++)
        count += drop(run->key, number_at(run, i));
    reply_number(run, count);
}

static void value_get(struct run *run)
{
    int32_t at = find(run->key, number_at(run, 2));
    if (at >= 0)
        reply_number(run, run->key->elements[at].value);
}

/* HSET and HINCRBY have the name before the number, ZADD and ZINCRBY behind it. */
static struct naive_element pair_at(const struct run *run, int32_t index)
{
    bool is_hash = run->words[0][0] == 'H';
    return (struct naive_element){.name = number_at(run, index + !is_hash),
                                  .value = number_at(run, index + is_hash)};
}

static void pairs_put(struct run *run)
{
    int32_t count = 0;
    for (int32_t i = 2; i < run->count; i += 2)
        count += put(run->key, run->words[0][0] == 'H' ? NAIVE_HASH : NAIVE_ZSET, pair_at(run, i));
    reply_number(run, count);
}

static void increment(struct run *run)
{
    struct naive_element element = pair_at(run, 2);
    int32_t at = find(run->key, element.name);
    element.value += at < 0 ? 0 : run->key->elements[at].value;
    element.ticket = at < 0 ? 0 : run->key->elements[at].ticket;
    (void)put(run->key, run->words[0][0] == 'H' ? NAIVE_HASH : NAIVE_ZSET, element);
    reply_number(run, element.value);
}

/* LPOP, RPOP and ZPOPMIN. */
static void pop(struct run *run)
{
    struct naive_key *key = run->key;
    for (int32_t left = run->count > 2 ? number_at(run, 2) : 1; left > 0 && key->count > 0;
         left--) {
        struct naive_element element = take(key, run->words[0][0] == 'R' ? key->count - 1 : 0);
        reply_name(run, element.name);
        if (key->type == NAIVE_ZSET)
            reply_number(run, element.value);
    }
}

/* ---- Lists ---- */

static void push(struct run *run)
{
    for (int32_t i = 2; i < run->count; i++)
        insert(run->key, NAIVE_LIST, run->words[0][0] == 'R' ? run->key->count : 0,
               (struct naive_element){.name = number_at(run, i)});
    length(run);
}

static void ltrim(struct run *run)
{
    (void)range_remove(run, false /* inside */);
    reply_text(run, "OK");
}

static void lset(struct run *run)
{
    int32_t at = index_at(run, 2);
    bool exists = at >= 0 && at < run->key->count;
    if (exists)
        run->key->elements[at].name = number_at(run, 3);
    reply_text(run, exists ? "OK" : "ERR");
}

static void lrem_all(struct run *run)
{
    int32_t count = 0;
    while (drop(run->key, number_at(run, 3)))
        count++;
    reply_number(run, count);
}

static void linsert_before(struct run *run)
{
    int32_t at = find(run->key, number_at(run, 3));
    if (at >= 0)
        insert(run->key, NAIVE_LIST, at, (struct naive_element){.name = number_at(run, 4)});
    reply_number(run, at >= 0 || run->key->count == 0 ? run->key->count : -1);
}

static void lmove_left_right(struct run *run)
{
    struct naive_key *to = key_at(run, 2);
    if (run->key->count == 0 || !fits(run, to, NAIVE_LIST))
        return;
    reply_name(run, run->key->elements[0].name);
    insert(to, NAIVE_LIST, to->count, take(run->key, 0));
}

/* A client that has begun to wait passes over a key that gets another type, as in Redis. The model does not
 * know who has waited, so it allows that to each pop that may have taken an element. */
static void blpop(struct run *run)
{
    char name[NAIVE_WORD_SIZE];
    bool may_have_popped = run->reply == NULL || strncmp(run->reply, "t:", 2) == 0;
    if (!may_have_popped && !fits(run, run->key, NAIVE_LIST))
        return;
    int32_t index = run->key->type == NAIVE_LIST ? 1 : 2;
    struct naive_key *key = key_at(run, index);
    if (!fits(run, key, NAIVE_LIST) || key->count == 0)
        return;
    snprintf(name, sizeof(name), "%.*s", (int)strcspn(run->words[index], " "), run->words[index]);
    reply_text(run, name);
    reply_name(run, take(key, 0).name);
}

/* ---- Fields that expire ---- */

static bool has_word(const struct run *run, const char *text)
{
    for (int32_t i = 2; i < run->count; i++) {
        if (is(run->words[i], text))
            return true;
    }
    return false;
}

/* Returns the index of the word behind FIELDS and the count. */
static int32_t first_field(const struct run *run)
{
    int32_t index = 2;
    while (!is(run->words[index], "FIELDS"))
        index++;
    return index + 2;
}

static struct naive_element *field_at(const struct run *run, int32_t index)
{
    int32_t at = find(run->key, number_at(run, index));
    return at < 0 ? NULL : &run->key->elements[at];
}

/* HPEXPIRE key milliseconds [NX | XX] FIELDS count field... */
static void hpexpire(struct run *run)
{
    for (int32_t i = first_field(run); i < run->count; i++) {
        struct naive_element *field = field_at(run, i);
        bool sets = field != NULL && !has_word(run, field->ticket != 0 ? "NX" : "XX");
        if (sets)
            field->ticket = run->step->ticket;
        reply_number(run, field == NULL ? -2 : sets);
    }
}

static void hpersist(struct run *run)
{
    for (int32_t i = first_field(run); i < run->count; i++) {
        struct naive_element *field = field_at(run, i);
        reply_number(run, field == NULL ? -2 : field->ticket == 0 ? -1 : 1);
        if (field != NULL)
            field->ticket = 0;
    }
}

/* HGETDEL, and HGETEX with PX or PERSIST. */
static void hget_changing(struct run *run)
{
    for (int32_t i = first_field(run); i < run->count; i++) {
        struct naive_element *field = field_at(run, i);
        if (field == NULL)
            continue;
        reply_number(run, field->value);
        field->ticket = has_word(run, "PX") ? run->step->ticket : 0;
        if (is(run->words[0], "HGETDEL"))
            (void)drop(run->key, field->name);
    }
}

/* HSETEX key [FNX | FXX] [PX milliseconds | KEEPTTL] FIELDS count field value... */
static void hsetex(struct run *run)
{
    bool sets = true;
    for (int32_t i = first_field(run); i < run->count; i += 2)
        sets &= !has_word(run, field_at(run, i) != NULL ? "FNX" : "FXX");
    for (int32_t i = first_field(run); i < run->count && sets; i += 2) {
        const struct naive_element *old = field_at(run, i);
        struct naive_element field = pair_at(run, i);
        if (has_word(run, "PX"))
            field.ticket = run->step->ticket;
        else if (has_word(run, "KEEPTTL") && old != NULL)
            field.ticket = old->ticket;
        (void)put(run->key, NAIVE_HASH, field);
    }
    reply_number(run, sets);
}

static void hsetnx(struct run *run)
{
    reply_number(run, field_at(run, 2) == NULL && put(run->key, NAIVE_HASH, pair_at(run, 2)));
}

/* ---- HyperLogLogs ---- */

static void pfadd(struct run *run)
{
    bool has_changed = false;
    for (int32_t i = 2; i < run->count; i++)
        has_changed |= put(run->key, NAIVE_LOG, (struct naive_element){.name = number_at(run, i)});
    reply_number(run, has_changed);
}

/* ---- Sets and sorted sets ---- */

static void sadd(struct run *run)
{
    int32_t count = 0;
    for (int32_t i = 2; i < run->count; i++)
        count += put(run->key, NAIVE_SET, (struct naive_element){.name = number_at(run, i)});
    reply_number(run, count);
}

static void spop(struct run *run)
{
    if (run->key->count == 0)
        return;
    int32_t at = run->reply != NULL ? find(run->key, number_of(run->reply))
                                    : (int32_t)run->step->choice % run->key->count;
    reply_name(run, take(run->key, at < 0 ? 0 : at).name);
}

static void smove(struct run *run)
{
    if (run->key->count > 0 && !fits(run, key_at(run, 2), NAIVE_SET))
        return;
    bool moves = drop(run->key, number_at(run, 3));
    if (moves)
        (void)put(key_at(run, 2), NAIVE_SET, (struct naive_element){.name = number_at(run, 3)});
    reply_number(run, moves);
}

/* The destination is also the first source. */
static void sunionstore(struct run *run)
{
    const struct naive_key *other = key_at(run, 3);
    if (!fits(run, other, NAIVE_SET))
        return;
    for (int32_t i = 0; i < other->count; i++)
        (void)put(run->key, NAIVE_SET, other->elements[i]);
    run->key->ticket = 0;
    length(run);
}

static void zrank(struct run *run)
{
    int32_t at = find(run->key, number_at(run, 2));
    if (at >= 0)
        reply_number(run, at);
}

static void zremrangebyrank(struct run *run)
{
    reply_number(run, range_remove(run, true /* inside */));
}

/* ---- Streams ---- */

static void xadd(struct run *run)
{
    struct naive_key *key = run->key;
    TORC_ASSERT(key->next_id < NAIVE_ELEMENTS_MAX);
    reply_format(run, "1-", key->next_id);
    insert(key, NAIVE_STREAM, key->count,
           (struct naive_element){.name = key->next_id++, .value = number_at(run, 4)});
}

static void reply_entry(struct run *run, struct naive_element entry)
{
    reply_format(run, "1-", entry.name);
    reply_text(run, "f");
    reply_name(run, entry.value);
}

static void xrange_all(struct run *run)
{
    for (int32_t i = 0; i < run->key->count; i++)
        reply_entry(run, run->key->elements[i]);
}

static void xdel(struct run *run)
{
    reply_number(run, drop(run->key, id_at(run, 2)));
}

static void xtrim(struct run *run)
{
    int32_t count = 0;
    for (; run->key->count > number_at(run, 3); count++)
        (void)take(run->key, 0);
    reply_number(run, count);
}

static void xgroup_create(struct run *run)
{
    reply_text(run, run->key->has_group ? "BUSYGROUP" : "OK");
    run->key->type = NAIVE_STREAM;
    run->key->has_group = true;
}

static bool has_group(struct run *run)
{
    if (!run->key->has_group)
        reply_text(run, "NOGROUP");
    return run->key->has_group;
}

/* XREADGROUP GROUP g consumer COUNT count STREAMS key > */
static void xreadgroup(struct run *run)
{
    struct naive_key *key = run->key;
    char name[NAIVE_WORD_SIZE];
    snprintf(name, sizeof(name), "%.*s", (int)strcspn(run->words[7], " "), run->words[7]);
    if (!has_group(run))
        return;
    for (int32_t i = 0, count = 0; i < key->count && count < number_at(run, 5); i++) {
        if (key->elements[i].name < key->next_to_deliver)
            continue;
        if (count++ == 0)
            reply_text(run, name);
        reply_entry(run, key->elements[i]);
        key->consumers[key->elements[i].name] = (uint8_t)number_at(run, 3);
        key->next_to_deliver = key->elements[i].name + 1;
    }
}

static void xack(struct run *run)
{
    int32_t count = 0;
    for (int32_t i = 3; i < run->count; i++) {
        count += run->key->consumers[id_at(run, i)] != 0;
        run->key->consumers[id_at(run, i)] = 0;
    }
    reply_number(run, count);
}

/* XDELEX key ACKED IDS 1 id */
static void xdelex(struct run *run)
{
    struct naive_key *key = run->key;
    int32_t id = id_at(run, 5);
    if (key->has_group && (id >= key->next_to_deliver || key->consumers[id] != 0))
        reply_number(run, 2);
    else
        reply_number(run, drop(key, id) ? 1 : -1);
}

/* XACKDEL key g DELREF IDS 1 id */
static void xackdel(struct run *run)
{
    int32_t id = id_at(run, 6);
    reply_number(run, run->key->consumers[id] != 0 ? 1 : -1);
    if (run->key->consumers[id] != 0)
        (void)drop(run->key, id);
    run->key->consumers[id] = 0;
}

/* XCLAIM key g consumer 0 id JUSTID. A deleted entry stops being pending. */
static void xclaim(struct run *run)
{
    int32_t id = id_at(run, 5);
    if (!has_group(run) || run->key->consumers[id] == 0)
        return;
    run->key->consumers[id] = find(run->key, id) >= 0 ? (uint8_t)number_at(run, 3) : 0;
    if (run->key->consumers[id] != 0)
        reply_format(run, "1-", id);
}

/* The names of consumers are single digits. */
static void xpending(struct run *run)
{
    int32_t counts[10] = {0}, first = -1, last = -1;
    if (!has_group(run))
        return;
    for (int32_t id = 0; id < run->key->next_id; id++) {
        counts[run->key->consumers[id]]++;
        last = run->key->consumers[id] != 0 ? id : last;
        first = first < 0 ? last : first;
    }
    reply_number(run, run->key->next_id - counts[0]);
    if (first < 0)
        return;
    reply_format(run, "1-", first);
    reply_format(run, "1-", last);
    for (int32_t consumer = 1; consumer < 10; consumer++) {
        if (counts[consumer] == 0)
            continue;
        reply_number(run, consumer);
        reply_number(run, counts[consumer]);
    }
}

/* ---- Keys ---- */

static void del(struct run *run)
{
    reply_number(run, run->key->type != NAIVE_NONE);
    clear(run->key);
}

static void set(struct run *run)
{
    clear(run->key);
    run->key->type = NAIVE_STRING;
    reply_text(run, "OK");
}

static void rename_key(struct run *run)
{
    reply_text(run, run->key->type != NAIVE_NONE ? "OK" : "ERR");
    if (run->key->type != NAIVE_NONE)
        memcpy(key_at(run, 2), run->key, used_size(run->key));
    clear(run->key);
}

static void pexpire(struct run *run)
{
    reply_number(run, run->key->type != NAIVE_NONE);
    run->key->ticket = run->key->type != NAIVE_NONE ? run->step->ticket : 0;
}

static void persist(struct run *run)
{
    reply_number(run, run->key->ticket != 0);
    run->key->ticket = 0;
}

static void type_of(struct run *run)
{
    static const char *const names[] = {"none", "list",   "set",    "hash",
                                        "zset", "stream", "string", "string"};
    reply_text(run, names[run->key->type]);
}

/* ---- Steps ---- */

static const struct command {
    const char *name;
    void (*function)(struct run *run);
    enum naive_type type; /* That the first key must have. NAIVE_NONE: any. */
    int32_t key_word;
} commands[] = {
    {"RPUSH", push, NAIVE_LIST, 1},
    {"LPUSH", push, NAIVE_LIST, 1},
    {"LPOP", pop, NAIVE_LIST, 1},
    {"RPOP", pop, NAIVE_LIST, 1},
    {"LTRIM", ltrim, NAIVE_LIST, 1},
    {"LSET", lset, NAIVE_LIST, 1},
    {"LRANGE", range, NAIVE_LIST, 1},
    {"LLEN", length, NAIVE_LIST, 1},
    {"LREM", lrem_all, NAIVE_LIST, 1},
    {"LINSERT", linsert_before, NAIVE_LIST, 1},
    {"LMOVE", lmove_left_right, NAIVE_LIST, 1},
    {"BLMOVE", lmove_left_right, NAIVE_LIST, 1},
    {"BLPOP", blpop, NAIVE_NONE, 1},
    {"SADD", sadd, NAIVE_SET, 1},
    {"SREM", remove_named, NAIVE_SET, 1},
    {"SPOP", spop, NAIVE_SET, 1},
    {"SCARD", length, NAIVE_SET, 1},
    {"SMEMBERS", list_all, NAIVE_SET, 1},
    {"SMOVE", smove, NAIVE_SET, 1},
    {"SUNIONSTORE", sunionstore, NAIVE_SET, 1},
    {"HSET", pairs_put, NAIVE_HASH, 1},
    {"HDEL", remove_named, NAIVE_HASH, 1},
    {"HGET", value_get, NAIVE_HASH, 1},
    {"HINCRBY", increment, NAIVE_HASH, 1},
    {"HLEN", length, NAIVE_HASH, 1},
    {"HGETALL", list_all, NAIVE_HASH, 1},
    {"HSETNX", hsetnx, NAIVE_HASH, 1},
    {"HSETEX", hsetex, NAIVE_HASH, 1},
    {"HPEXPIRE", hpexpire, NAIVE_HASH, 1},
    {"HPERSIST", hpersist, NAIVE_HASH, 1},
    {"HGETEX", hget_changing, NAIVE_HASH, 1},
    {"HGETDEL", hget_changing, NAIVE_HASH, 1},
    {"PFADD", pfadd, NAIVE_LOG, 1},
    {"PFCOUNT", length, NAIVE_LOG, 1},
    {"ZADD", pairs_put, NAIVE_ZSET, 1},
    {"ZINCRBY", increment, NAIVE_ZSET, 1},
    {"ZREM", remove_named, NAIVE_ZSET, 1},
    {"ZPOPMIN", pop, NAIVE_ZSET, 1},
    {"ZSCORE", value_get, NAIVE_ZSET, 1},
    {"ZRANK", zrank, NAIVE_ZSET, 1},
    {"ZRANGE", range, NAIVE_ZSET, 1},
    {"ZREMRANGEBYRANK", zremrangebyrank, NAIVE_ZSET, 1},
    {"XADD", xadd, NAIVE_STREAM, 1},
    {"XRANGE", xrange_all, NAIVE_STREAM, 1},
    {"XDEL", xdel, NAIVE_STREAM, 1},
    {"XTRIM", xtrim, NAIVE_STREAM, 1},
    {"XGROUP", xgroup_create, NAIVE_STREAM, 2},
    {"XREADGROUP", xreadgroup, NAIVE_STREAM, 7},
    {"XACK", xack, NAIVE_STREAM, 1},
    {"XACKDEL", xackdel, NAIVE_STREAM, 1},
    {"XDELEX", xdelex, NAIVE_STREAM, 1},
    {"XCLAIM", xclaim, NAIVE_STREAM, 1},
    {"XPENDING", xpending, NAIVE_STREAM, 1},
    {"DEL", del, NAIVE_NONE, 1},
    {"SET", set, NAIVE_NONE, 1},
    {"RENAME", rename_key, NAIVE_NONE, 1},
    {"PEXPIRE", pexpire, NAIVE_NONE, 1},
    {"PERSIST", persist, NAIVE_NONE, 1},
    {"TYPE", type_of, NAIVE_NONE, 1},
};

static void command_run(struct run *run)
{
    const struct command *command = commands;
    while (!is(run->words[0], command->name)) {
        command++;
        TORC_ASSERT(command < commands + sizeof(commands) / sizeof(commands[0]));
    }
    run->key = key_at(run, command->key_word);
    if (command->type == NAIVE_NONE || fits(run, run->key, command->type))
        command->function(run);
    for (struct naive_key *key = run->model->keys; key < run->model->keys + NAIVE_KEYS; key++) {
        if (key->count == 0 && key->type < NAIVE_STREAM)
            clear(key);
    }
}

static void expire(struct naive_key *key, uint32_t ticket)
{
    for (int32_t i = key->count - 1; i >= 0; i--) {
        if (key->elements[i].ticket == ticket)
            (void)take(key, i);
    }
    if (key->ticket == ticket || (key->type == NAIVE_HASH && key->count == 0))
        clear(key);
}

bool naive_run(struct naive *model, const struct naive_step *step)
{
    struct run run = {.model = model, .step = step, .reply = step->reply};
    for (int i = 0; step->commands == NULL && i < NAIVE_KEYS; i++)
        expire(&model->keys[i], step->ticket);
    for (const char *at = step->commands; at != NULL && *at != '\0' && !run.differs;
         at = strchr(at, ' ') + 1) {
        TORC_ASSERT(run.count < WORDS_MAX);
        if (*at != ';') {
            run.words[run.count++] = at;
            continue;
        }
        command_run(&run);
        run.count = 0;
    }
    return !run.differs && (run.reply == NULL || *run.reply == '\0');
}

void naive_copy(struct naive *to, const struct naive *from)
{
    for (int i = 0; i < NAIVE_KEYS; i++)
        memcpy(&to->keys[i], &from->keys[i], used_size(&from->keys[i]));
}

uint64_t naive_hash(const struct naive *model)
{
    uint64_t hash = 1;
    for (int i = 0; i < NAIVE_KEYS; i++)
        hash = base_hash_seeded(base_bytes_of(&model->keys[i], used_size(&model->keys[i])), hash);
    return hash;
}
