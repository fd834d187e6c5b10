#include "admin/follow/sample.h"

#include <inttypes.h>
#include <math.h>
#include <stdio.h>
#include <string.h>

#include "admin/cli/report.h"
#include "base/hlc.h"
#include "base/key.h"
#include "base/number.h"
#include "base/word.h"

enum { KEYS_MAX = 1000, TIME_MS = 500, SCAN_COUNT = 8, WORDS_MAX = 6, DEPTH_MAX = 4 };

_Static_assert(sizeof(((struct admin_keyspace *)NULL)->keys) ==
                   BASE_DATABASES_MAX * sizeof(uint64_t),
               "one count for each database");

/* A read whose reply is the same on all servers, whatever the encoding of the key. */
struct probe {
    const char *type; /* NULL: any. */
    const char *name, *words[WORDS_MAX - 2];
    const char *draw; /* Not NULL: the source's reply to this command is the last word. */
};

static const struct probe probes[] = {
    {NULL, "PEXPIRETIME", {NULL}, NULL},
    {"string", "STRLEN", {NULL}, NULL},
    {"string", "GETRANGE", {"0", "4095"}, NULL},
    {"list", "LLEN", {NULL}, NULL},
    {"list", "LRANGE", {"0", "1"}, NULL},
    {"list", "LRANGE", {"-2", "-1"}, NULL},
    {"set", "SCARD", {NULL}, NULL},
    {"set", "SISMEMBER", {NULL}, "SRANDMEMBER"},
    {"zset", "ZCARD", {NULL}, NULL},
    {"zset", "ZRANGE", {"0", "1"}, NULL},
    {"zset", "ZRANGE", {"-2", "-1"}, NULL},
    {"hash", "HLEN", {NULL}, NULL},
    {"hash", "HGET", {NULL}, "HRANDFIELD"},
    {"stream", "XLEN", {NULL}, NULL},
    {"stream", "XREVRANGE", {"+", "-", "COUNT", "1"}, NULL},
};

struct sample {
    struct admin_follow_site *site;
    struct admin_source_link *link;
    const struct admin_keyspace *keyspace;
    uint32_t database;
    uint64_t count;
    struct base_builder keys, drawn, theirs, ours;
};

static uint64_t part_number(struct base_bytes value, const char *name)
{
    uint64_t number;
    return base_number_read_unsigned(admin_source_info_part(value, name), &number) ? number : 0;
}

struct admin_keyspace admin_keyspace_read(struct base_bytes info)
{
    struct admin_keyspace keyspace = {.key_count = 0};
    struct base_bytes name, value;
    uint64_t database;
    while (admin_source_info_next(&info, &name, &value)) {
        if (name.size < 3 || memcmp(name.data, "db", 2) != 0 ||
            !base_number_read_unsigned(base_bytes_of(name.data + 2, name.size - 2), &database))
            continue;
        keyspace.key_count += part_number(value, "keys");
        if (database < BASE_DATABASES_MAX)
            keyspace.keys[database] = part_number(value, "keys");
        /* Redis has the first name, and Valkey the second. */
        keyspace.has_timed_fields |= part_number(value, "subexpiry") > 0 ||
                                     part_number(value, "keys_with_volatile_items") > 0;
    }
    return keyspace;
}

/* ---- Replies in one form: each string or number as its size and its text ---- */

static void text_add(struct base_builder *out, struct base_bytes text)
{
    base_put_le64(base_builder_grow(out, sizeof(uint64_t)), text.size);
    base_builder_append(out, text);
}

static void number_add(struct base_builder *out, int64_t number)
{
    char text[BASE_NUMBER_SIZE_MAX];
    text_add(out, base_bytes_of(text, base_number_write(number, text)));
}

static bool text_next(struct base_bytes *rest, struct base_bytes *ret_text)
{
    if (rest->size == 0)
        return false;
    *ret_text = base_bytes_of(rest->data + sizeof(uint64_t), (size_t)base_get_le64(rest->data));
    *rest = base_bytes_of(ret_text->data + ret_text->size,
                          rest->size - sizeof(uint64_t) - ret_text->size);
    return true;
}

static struct base_bytes first_text(const struct base_builder *texts)
{
    struct base_bytes rest = base_builder_bytes(texts), text = base_bytes_text("");
    (void)text_next(&rest, &text);
    return text;
}

static void theirs_add(struct base_builder *out, struct admin_source_reply reply, unsigned depth)
{
    struct admin_source_reply item;
    if (reply.type == ADMIN_SOURCE_INTEGER)
        number_add(out, reply.number);
    else if (reply.type != ADMIN_SOURCE_NULL && reply.type != ADMIN_SOURCE_ARRAY)
        text_add(out, reply.text);
    while (depth < DEPTH_MAX && admin_source_reply_next(&reply, &item))
        theirs_add(out, item, depth + 1);
}

static void ours_add(struct base_builder *out, const struct torc_value *value)
{
    if (value->kind == TORC_VALUE_INTEGER)
        number_add(out, value->integer);
    else if (value->bytes.data != NULL)
        text_add(out, base_bytes_of(value->bytes.data, value->bytes.size));
    for (size_t i = 0; i < value->count; i++)
        ours_add(out, &value->items[i]);
}

/* A command that an older server lacks gives an empty reply. */
static enum torc_status source_ask(struct sample *sample, const struct base_bytes *words,
                                   size_t count, struct base_builder *out)
{
    struct admin_source_reply reply;
    enum torc_status status = admin_source_call(sample->link, words, count, &reply);
    base_builder_clear(out);
    if (status == TORC_OK)
        theirs_add(out, reply, 0 /* depth */);
    if (status == TORC_OK || status == TORC_UNSUPPORTED)
        return TORC_OK;
    snprintf(sample->site->trouble, sizeof(sample->site->trouble), "%s",
             admin_source_link_error(sample->link));
    return status == TORC_DENIED ? TORC_DENIED : TORC_IO;
}

/* ---- One key ---- */

/* Either side may have been asked after an expiry. So a difference counts only if the source repeats its reply
 * afterwards, and still has the key. */
static enum torc_status difference_judge(struct sample *sample, const struct base_bytes *words,
                                         size_t count)
{
    char key[ADMIN_SOURCE_SHOWN_SIZE];
    const struct base_bytes exists[] = {base_bytes_text("EXISTS"), words[1]};
    enum torc_status status = source_ask(sample, words, count, &sample->ours);
    if (status != TORC_OK ||
        !base_bytes_equal(base_builder_bytes(&sample->ours), base_builder_bytes(&sample->theirs)))
        return status;
    status = source_ask(sample, exists, 2, &sample->ours);
    if (status != TORC_OK || !base_word_is(first_text(&sample->ours), "1"))
        return status;
    snprintf(sample->site->trouble, sizeof(sample->site->trouble),
             "%.*s of the key \"%s\" in database %" PRIu32
             " has another reply in the cluster than in the source",
             (int)words[0].size, words[0].data, admin_source_show(words[1], key), sample->database);
    return TORC_CONDITION;
}

/* Leaves the source's reply in `theirs`. */
static enum torc_status read_compare(struct sample *sample, const struct base_bytes *words,
                                     size_t count)
{
    struct torc_reply *reply;
    uint64_t number;
    enum torc_status status = source_ask(sample, words, count, &sample->theirs);
    if (status != TORC_OK || sample->theirs.size == 0)
        return status;
    /* torc's clock ends in the year 2527. */
    if (base_word_is(words[0], "pexpiretime") &&
        base_number_read_unsigned(first_text(&sample->theirs), &number) && number > BASE_HLC_MS_MAX)
        return TORC_OK;
    enum admin_follow_outcome outcome =
        admin_follow_site_run(sample->site, sample->database, words, count, &reply);
    base_builder_clear(&sample->ours);
    if (outcome == ADMIN_FOLLOW_DONE) {
        ours_add(&sample->ours, torc_reply_value(reply));
        torc_reply_free(reply);
    } else if (outcome != ADMIN_FOLLOW_REFUSED) {
        return TORC_IO;
    }
    return base_bytes_equal(base_builder_bytes(&sample->ours), base_builder_bytes(&sample->theirs))
               ? TORC_OK
               : difference_judge(sample, words, count);
}

static enum torc_status probe_run(struct sample *sample, const struct probe *probe,
                                  struct base_bytes key)
{
    struct base_bytes words[WORDS_MAX] = {base_bytes_text(probe->name), key};
    size_t count = 2;
    /* Servers differ in whether they count a field that has expired and is not removed yet. */
    if (sample->keyspace->has_timed_fields && strcmp(probe->name, "HLEN") == 0)
        return TORC_OK;
    for (; count < WORDS_MAX && probe->words[count - 2] != NULL; count++)
        words[count] = base_bytes_text(probe->words[count - 2]);
    if (probe->draw != NULL) {
        const struct base_bytes draw[] = {base_bytes_text(probe->draw), key};
        enum torc_status status = source_ask(sample, draw, 2, &sample->drawn);
        if (status != TORC_OK || sample->drawn.size == 0)
            return status;
        words[count++] = first_text(&sample->drawn);
    }
    return read_compare(sample, words, count);
}

/* The bytes of a HyperLogLog depend on the server's settings. */
static enum torc_status type_refine(struct sample *sample, struct base_bytes key, char *type)
{
    const struct base_bytes words[] = {base_bytes_text("GETRANGE"), key, base_bytes_text("0"),
                                       base_bytes_text("3")};
    enum torc_status status = source_ask(sample, words, 4, &sample->drawn);
    if (base_bytes_equal(first_text(&sample->drawn), base_bytes_text("HYLL")))
        type[0] = '\0';
    return status;
}

static enum torc_status key_compare(struct sample *sample, struct base_bytes key)
{
    char type[ADMIN_SOURCE_SHOWN_SIZE];
    const struct base_bytes words[] = {base_bytes_text("TYPE"), key};
    enum torc_status status = read_compare(sample, words, 2);
    if (strcmp(admin_source_show(first_text(&sample->theirs), type), "string") == 0 &&
        status == TORC_OK)
        status = type_refine(sample, key, type);
    for (size_t i = 0; i < sizeof(probes) / sizeof(probes[0]) && status == TORC_OK; i++) {
        if (probes[i].type == NULL || strcmp(probes[i].type, type) == 0)
            status = probe_run(sample, &probes[i], key);
    }
    sample->count++;
    return status;
}

/* ---- All databases ---- */

/* SCAN goes by the hashes of names, so its first keys are as good a sample as any. */
static enum torc_status database_compare(struct sample *sample, uint64_t count_max,
                                         uint64_t time_ms, const volatile sig_atomic_t *stops)
{
    char number[BASE_NUMBER_SIZE_MAX], cursor[ADMIN_SOURCE_SHOWN_SIZE] = "0",
                                       count[BASE_NUMBER_SIZE_MAX];
    const uint64_t end_count = sample->count + count_max, end_ms = admin_now_ms() + time_ms;
    const struct base_bytes select[] = {
        base_bytes_text("SELECT"),
        base_bytes_of(number, base_number_write(sample->database, number))};
    /* The link begins in database 0, and some users may not select. */
    enum torc_status status =
        sample->database == 0 ? TORC_OK : source_ask(sample, select, 2, &sample->keys);
    do {
        const struct base_bytes scan[] = {
            base_bytes_text("SCAN"), base_bytes_text(cursor), base_bytes_text("COUNT"),
            base_bytes_of(count, base_number_write(SCAN_COUNT, count))};
        if (status == TORC_OK)
            status = source_ask(sample, scan, 4, &sample->keys);
        struct base_bytes rest = base_builder_bytes(&sample->keys), text;
        if (status != TORC_OK || !text_next(&rest, &text))
            break;
        (void)admin_source_show(text, cursor);
        while (status == TORC_OK && text_next(&rest, &text)) {
            status = key_compare(sample, text);
            if (sample->count >= end_count || admin_now_ms() >= end_ms || *stops)
                return status;
        }
    } while (strcmp(cursor, "0") != 0 && admin_now_ms() < end_ms);
    return status;
}

enum torc_status admin_sample_compare(struct admin_follow_site *site,
                                      struct admin_source_link *link,
                                      const struct admin_keyspace *keyspace,
                                      struct admin_sample_size size, uint64_t *ret_count)
{
    const struct base_builder empty = base_builder_empty(base_allocator_system());
    struct sample sample = {site, link, keyspace, .keys = empty, empty, empty, empty};
    enum torc_status status = TORC_OK;
    uint64_t used = 0;
    for (size_t i = 0; i < BASE_DATABASES_MAX; i++)
        used += keyspace->keys[i] > 0;
    for (; sample.database < BASE_DATABASES_MAX && used > 0 && status == TORC_OK;
         sample.database++) {
        /* Each database gets its share, rounded up. So a sample that is as large as the data has every key. */
        uint64_t keys = keyspace->keys[sample.database];
        if (keys == 0)
            continue;
        double part = (double)(size.keys != 0 ? size.keys : KEYS_MAX) / (double)keyspace->key_count;
        uint64_t share = part >= 1 ? UINT64_MAX / 2 : (uint64_t)ceil(part * (double)keys);
        status = database_compare(&sample, share, size.keys != 0 ? UINT64_MAX / 2 : TIME_MS / used,
                                  size.stops);
    }
    base_builder_fini(&sample.keys);
    base_builder_fini(&sample.drawn);
    base_builder_fini(&sample.theirs);
    base_builder_fini(&sample.ours);
    *ret_count = sample.count;
    return status;
}
