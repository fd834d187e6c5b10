#include "admin/services/follow/sample.h"

#include <inttypes.h>
#include <math.h>
#include <string.h>

#include "admin/cli/report.h"
#include "admin/services/follow/effect.h"
#include "lib/base/assert.h"
#include "lib/base/hlc.h"
#include "lib/base/key.h"
#include "lib/base/number.h"
#include "lib/base/slice.h"
#include "lib/base/word.h"

enum {
    KEYS_MAX = 1000,
    TIME_MS = 500,
    SCAN_COUNT = 256,
    BATCH_KEYS = 64,
    READS_MAX = 5 * BATCH_KEYS, /* A list or a sorted set has five probes. */
    DEPTH_MAX = 4,
    /* Replies count towards the source's maxmemory, so large ones could make it evict keys. No element of a larger
     * collection is read, and a batch reads from no more bytes than the second number. */
    COLLECTION_SIZE_MAX = 64 << 10,
    BATCH_SIZE_MAX = 128 << 10,
    STRING_READ_SIZE = 4096,
};

static_assert(sizeof(((struct admin_keyspace *)NULL)->keys) ==
                  BASE_DATABASES_MAX * sizeof(uint64_t),
              "one count for each database");

enum probe_kind {
    PROBE_SMALL,
    PROBE_ELEMENTS, /* The reply has elements, of any size. */
    PROBE_DRAWN, /* The same, or the last word is an element: the source's reply to the type's draw. */
};

/* A read whose reply is the same on all servers, whatever the encoding of the key. */
struct probe {
    const char *type; /* NULL: any. */
    const char *name, *words[ADMIN_FOLLOW_WORDS_MAX - 2];
    enum probe_kind kind;
};

static const struct probe probes[] = {
    {NULL, "TYPE", {NULL}, PROBE_SMALL},
    {NULL, "PEXPIRETIME", {NULL}, PROBE_SMALL},
    {"string", "STRLEN", {NULL}, PROBE_SMALL},
    {"string", "GETRANGE", {"0", "4095"}, PROBE_SMALL},
    {"list", "LLEN", {NULL}, PROBE_SMALL},
    {"list", "LRANGE", {"0", "1"}, PROBE_ELEMENTS},
    {"list", "LRANGE", {"-2", "-1"}, PROBE_ELEMENTS},
    {"set", "SCARD", {NULL}, PROBE_SMALL},
    {"set", "SISMEMBER", {NULL}, PROBE_DRAWN},
    {"zset", "ZCARD", {NULL}, PROBE_SMALL},
    {"zset", "ZRANGE", {"0", "1"}, PROBE_ELEMENTS},
    {"zset", "ZRANGE", {"-2", "-1"}, PROBE_ELEMENTS},
    {"hash", "HLEN", {NULL}, PROBE_SMALL},
    {"hash", "HGET", {NULL}, PROBE_DRAWN},
    {"stream", "XLEN", {NULL}, PROBE_SMALL},
    {"stream", "XREVRANGE", {"+", "-", "COUNT", "1"}, PROBE_ELEMENTS},
};

/* A draw asks the source what the probes of a type need to know. The last one fits all other keys. */
static const struct probe draws[] = {
    {"string", "GETRANGE", {"0", "3"}, PROBE_SMALL},
    {"set", "SRANDMEMBER", {NULL}, PROBE_ELEMENTS},
    {"hash", "HRANDFIELD", {NULL}, PROBE_ELEMENTS},
    {NULL, "EXISTS", {NULL}, PROBE_SMALL},
};

struct key {
    struct base_bytes name, type;
    bool is_large;
};

struct sample {
    struct admin_follow_site *site;
    struct admin_source_link *link;
    const struct admin_keyspace *keyspace;
    bool (*stops)(void);
    const struct admin_suspects *skipped;
    uint32_t database;
    uint64_t count, end_count, end_ms; /* The last two are for this database. */
    struct base_builder keys, types, drawn, theirs, ours;
    struct admin_follow_command reads[READS_MAX];
    bool matches[READS_MAX];
    size_t read_count;
};

struct admin_keyspace admin_keyspace_read(struct base_bytes info,
                                          const struct admin_exclusions *exclusions)
{
    struct admin_keyspace keyspace = {.key_count = 0};
    struct base_bytes name, value;
    uint64_t database;
    while (admin_source_info_next(&info, &name, &value)) {
        if (name.size < 3 || memcmp(name.data, "db", 2) != 0 ||
            !base_number_read_unsigned(base_bytes_of(name.data + 2, name.size - 2), &database))
            continue;
        if (admin_exclusions_have_database(exclusions, database)) {
            keyspace.excluded_count += admin_source_info_part_number(value, "keys");
            continue;
        }
        keyspace.key_count += admin_source_info_part_number(value, "keys");
        keyspace.expiring_count += admin_source_info_part_number(value, "expires");
        if (database < BASE_DATABASES_MAX)
            keyspace.keys[database] = admin_source_info_part_number(value, "keys");
        /* Redis has the first name, and Valkey the second. */
        keyspace.has_timed_fields |=
            admin_source_info_part_number(value, "subexpiry") > 0 ||
            admin_source_info_part_number(value, "keys_with_volatile_items") > 0;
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
    text_add(out, ADMIN_NUMBER_WORD(number));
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
static enum torc_status source_receive(struct sample *sample, struct base_builder *out)
{
    struct admin_source_reply reply;
    enum torc_status status = admin_source_receive(sample->link, &reply);
    base_builder_clear(out);
    if (status == TORC_OK)
        theirs_add(out, reply, 0 /* depth */);
    if (status == TORC_OK || status == TORC_UNSUPPORTED)
        return TORC_OK;
    ADMIN_FAIL_INTO(&sample->site->trouble, "%s", admin_source_link_error(sample->link).text);
    return status == TORC_DENIED ? TORC_DENIED : TORC_IO;
}

static enum torc_status source_ask(struct sample *sample, const struct base_bytes *words,
                                   size_t count, struct base_builder *out)
{
    admin_source_send(sample->link, words, count);
    return source_receive(sample, out);
}

/* ---- One read ---- */

/* Either side may have been asked after an expiry. So a difference counts only if the source repeats its reply
 * afterwards, and still has the key. */
static enum torc_status difference_judge(struct sample *sample, const struct base_bytes *words,
                                         size_t count)
{
    const struct base_bytes exists[] = {base_bytes_text("EXISTS"), words[1]};
    enum torc_status status = source_ask(sample, words, count, &sample->ours);
    if (status != TORC_OK ||
        !base_bytes_equal(base_builder_bytes(&sample->ours), base_builder_bytes(&sample->theirs)))
        return status;
    status = source_ask(sample, exists, 2, &sample->ours);
    if (status != TORC_OK || !base_word_is(first_text(&sample->ours), "1"))
        return status;
    return ADMIN_FAIL_AS(TORC_CONDITION, &sample->site->trouble,
                         "%.*s of the key \"%s\" in database %" PRIu32
                         " has another reply in the cluster than in the source",
                         (int)words[0].size, words[0].data, admin_source_show(words[1]).text,
                         sample->database);
}

static enum torc_status read_compare(struct sample *sample, const struct base_bytes *words,
                                     size_t count)
{
    struct torc_reply *reply;
    uint64_t number;
    enum torc_status status = source_ask(sample, words, count, &sample->theirs);
    if (status != TORC_OK || sample->theirs.size == 0)
        return status;
    /* The versions that note no suspects have also moved later expiries to the year 2527. */
    if (sample->site->position.lacks_suspects && base_word_is(words[0], "pexpiretime") &&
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

/* ---- A batch of keys ---- */

/* Gets the source's replies to the listed reads in one round trip, and adds the first text of each to `out`. */
static enum torc_status firsts_get(struct sample *sample, struct base_builder *out)
{
    enum torc_status status = TORC_OK;
    base_builder_clear(out);
    for (size_t i = 0; i < sample->read_count; i++)
        admin_source_send(sample->link, sample->reads[i].words, sample->reads[i].count);
    for (size_t i = 0; i < sample->read_count && status == TORC_OK; i++) {
        status = source_receive(sample, &sample->theirs);
        /* Without its size a key counts as large, and is still compared. */
        if (status == TORC_DENIED && base_word_is(sample->reads[i].words[0], "memory"))
            status = TORC_OK;
        text_add(out, first_text(&sample->theirs));
    }
    return status;
}

static struct admin_follow_command *read_add(struct sample *sample, const struct probe *probe,
                                             struct base_bytes key)
{
    TORC_ASSERT(sample->read_count < READS_MAX);
    struct admin_follow_command *read = &sample->reads[sample->read_count++];
    *read = (struct admin_follow_command){.words = {base_bytes_text(probe->name), key}, .count = 2};
    for (; read->count < ADMIN_FOLLOW_WORDS_MAX && probe->words[read->count - 2] != NULL;
         read->count++)
        read->words[read->count] = base_bytes_text(probe->words[read->count - 2]);
    return read;
}

static bool fits(const struct probe *probe, const struct key *key)
{
    return (probe->type == NULL || base_slice_is(key->type, probe->type)) &&
           (probe->kind == PROBE_SMALL || !key->is_large);
}

/* Asks the source for the type and the size of each key. Lowers the count to the keys that fit into a batch. */
static enum torc_status keys_examine(struct sample *sample, struct key *keys, size_t *count)
{
    sample->read_count = 0;
    for (size_t i = 0; i < *count; i++) {
        (void)read_add(sample, &probes[0], keys[i].name);
        sample->reads[sample->read_count++] = (struct admin_follow_command){
            {base_bytes_text("MEMORY"), base_bytes_text("USAGE"), keys[i].name}, 3};
    }
    enum torc_status status = firsts_get(sample, &sample->types);
    struct base_bytes rest = base_builder_bytes(&sample->types), text;
    size_t taken = 0;
    for (uint64_t sum = 0, size; taken < *count && sum < BATCH_SIZE_MAX &&
                                 text_next(&rest, &keys[taken].type) && text_next(&rest, &text);
         taken++) {
        keys[taken].is_large =
            !base_number_read_unsigned(text, &size) || size > COLLECTION_SIZE_MAX;
        if (keys[taken].is_large ||
            (base_slice_is(keys[taken].type, "string") && size > STRING_READ_SIZE))
            size = STRING_READ_SIZE;
        sum += size;
    }
    *count = taken;
    return status;
}

static enum torc_status keys_draw(struct sample *sample, const struct key *keys, size_t count)
{
    sample->read_count = 0;
    for (size_t i = 0; i < count; i++) {
        const struct probe *draw = draws;
        while (!fits(draw, &keys[i]))
            draw++;
        (void)read_add(sample, draw, keys[i].name);
    }
    return firsts_get(sample, &sample->drawn);
}

static void reads_list(struct sample *sample, struct key *keys)
{
    struct base_bytes all_drawn = base_builder_bytes(&sample->drawn), drawn;
    sample->read_count = 0;
    for (struct key *key = keys; text_next(&all_drawn, &drawn); key++) {
        /* The bytes of a HyperLogLog depend on the server's settings. */
        if (base_slice_is(key->type, "string") && base_slice_is(drawn, "HYLL"))
            key->type.size = 0;
        for (size_t p = 0; p < sizeof(probes) / sizeof(probes[0]); p++) {
            /* Servers differ in whether they count a field that has expired and is not removed yet. */
            if (!fits(&probes[p], key) ||
                (sample->keyspace->has_timed_fields && strcmp(probes[p].name, "HLEN") == 0))
                continue;
            struct admin_follow_command *read = read_add(sample, &probes[p], key->name);
            if (probes[p].kind == PROBE_DRAWN)
                read->words[read->count++] = drawn;
        }
    }
}

/* Runs all reads on each side in one round trip, and marks those with equal replies. */
static enum torc_status reads_match(struct sample *sample)
{
    struct torc_reply *reply;
    enum torc_status status = TORC_OK;
    struct admin_follow_words reads[READS_MAX];
    for (size_t i = 0; i < sample->read_count; i++)
        reads[i] = (struct admin_follow_words){sample->reads[i].words, sample->reads[i].count};
    if (admin_follow_site_run_all(sample->site, sample->database, reads, sample->read_count,
                                  &reply) != ADMIN_FOLLOW_DONE)
        return TORC_OK;
    const struct torc_value *values = torc_reply_value(reply);
    TORC_ASSERT(values->count == sample->read_count);
    for (size_t i = 0; i < sample->read_count; i++)
        admin_source_send(sample->link, sample->reads[i].words, sample->reads[i].count);
    for (size_t i = 0; i < sample->read_count && status == TORC_OK; i++) {
        status = source_receive(sample, &sample->theirs);
        base_builder_clear(&sample->ours);
        ours_add(&sample->ours, &values->items[i]);
        sample->matches[i] = base_bytes_equal(base_builder_bytes(&sample->ours),
                                              base_builder_bytes(&sample->theirs));
    }
    torc_reply_free(reply);
    return status;
}

static bool must_end(const struct sample *sample)
{
    return sample->count >= sample->end_count || admin_now_ms() >= sample->end_ms ||
           sample->stops();
}

/* A read that does not match at once is repeated alone, and only that judges it. */
static enum torc_status batch_compare(struct sample *sample, struct key *keys, size_t count)
{
    enum torc_status status = keys_draw(sample, keys, count);
    if (status != TORC_OK)
        return status;
    reads_list(sample, keys);
    memset(sample->matches, 0, sizeof(sample->matches));
    status = reads_match(sample);
    for (size_t i = 0; i < sample->read_count && status == TORC_OK; i++) {
        const struct admin_follow_command *read = &sample->reads[i];
        if (!sample->matches[i])
            status = read_compare(sample, read->words, read->count);
        if (i + 1 < sample->read_count && read[1].words[1].data == read->words[1].data)
            continue;
        sample->count++;
        if (!sample->matches[i] && must_end(sample))
            break;
    }
    return status;
}

/* Takes the next name that is to be compared. */
static bool name_next(const struct sample *sample, struct base_bytes *names,
                      struct base_bytes *ret_name)
{
    while (text_next(names, ret_name)) {
        if (!admin_exclusions_have_key(&sample->site->position.exclusions, sample->database,
                                       *ret_name) &&
            (sample->skipped == NULL ||
             !admin_suspects_have(sample->skipped, (uint8_t)sample->database, *ret_name)))
            return true;
    }
    return false;
}

/* Compares a batch from the beginning of these names, and removes its names. */
static enum torc_status names_compare(struct sample *sample, struct base_bytes *names)
{
    struct key keys[BATCH_KEYS];
    struct base_bytes rest = *names, name;
    size_t count = 0;
    while (count < BATCH_KEYS && sample->count + count < sample->end_count &&
           name_next(sample, &rest, &keys[count].name))
        count++;
    if (count == 0) {
        *names = rest;
        return TORC_OK;
    }
    enum torc_status status = keys_examine(sample, keys, &count);
    for (size_t i = 0; i < count; i++)
        (void)name_next(sample, names, &name);
    return status == TORC_OK ? batch_compare(sample, keys, count) : status;
}

/* ---- All databases ---- */

/* SCAN goes by the hashes of names, so its first keys are as good a sample as any. */
static enum torc_status database_compare(struct sample *sample)
{
    struct admin_text cursor = {"0"};
    const struct base_bytes select[] = {base_bytes_text("SELECT"),
                                        ADMIN_NUMBER_WORD(sample->database)};
    /* The link begins in database 0, and some users may not select. */
    enum torc_status status =
        sample->database == 0 ? TORC_OK : source_ask(sample, select, 2, &sample->keys);
    do {
        const struct base_bytes scan[] = {base_bytes_text("SCAN"), base_bytes_text(cursor.text),
                                          base_bytes_text("COUNT"), ADMIN_NUMBER_WORD(SCAN_COUNT)};
        if (status == TORC_OK)
            status = source_ask(sample, scan, 4, &sample->keys);
        struct base_bytes rest = base_builder_bytes(&sample->keys), text;
        if (status != TORC_OK || !text_next(&rest, &text))
            break;
        cursor = admin_source_show(text);
        while (status == TORC_OK && rest.size > 0) {
            status = names_compare(sample, &rest);
            if (must_end(sample))
                return status;
        }
    } while (strcmp(cursor.text, "0") != 0 && !must_end(sample));
    return status;
}

enum torc_status admin_sample_compare(struct admin_follow_site *site,
                                      struct admin_source_link *link,
                                      const struct admin_keyspace *keyspace,
                                      struct admin_sample_size size, uint64_t *ret_count)
{
    const struct base_builder empty = base_builder_empty(base_allocator_system());
    struct sample sample = {site,          link,  keyspace, size.stops, size.skipped,
                            .keys = empty, empty, empty,    empty,      empty};
    enum torc_status status = TORC_OK;
    const uint64_t all_keys = keyspace->key_count + size.other_keys;
    uint64_t used = 0;
    for (size_t i = 0; i < BASE_DATABASES_MAX; i++)
        used += keyspace->keys[i] > 0;
    for (; sample.database < BASE_DATABASES_MAX && used > 0 && status == TORC_OK;
         sample.database++) {
        uint64_t keys = keyspace->keys[sample.database];
        if (keys == 0)
            continue;
        /* Each database gets its share, rounded up. A sample that is as large as the data has every key. */
        double part = (double)(size.keys != 0 ? size.keys : KEYS_MAX) / (double)all_keys;
        sample.end_count =
            part >= 1 ? UINT64_MAX : sample.count + (uint64_t)ceil(part * (double)keys);
        sample.end_ms =
            size.keys != 0
                ? UINT64_MAX
                : admin_now_ms() +
                      (uint64_t)(TIME_MS * (double)keyspace->key_count / (double)all_keys) / used;
        status = database_compare(&sample);
    }
    base_builder_fini(&sample.keys);
    base_builder_fini(&sample.types);
    base_builder_fini(&sample.drawn);
    base_builder_fini(&sample.theirs);
    base_builder_fini(&sample.ours);
    *ret_count = sample.count;
    return status;
}
