#include "admin/services/follow/key_copy.h"

#include <stdarg.h>

#include "admin/services/follow/effect.h"
#include "lib/base/assert.h"
#include "lib/base/deadline.h"
#include "lib/base/slice.h"
#include "router/rdb/value.h"

enum step {
    TYPE,
    EXPIRY_TIME,
    EXPIRY_LEFT,
    MEMORY,
    LENGTH,
    DUMP,
    STRING,
    LIST,
    SET,
    SORTED_SET,
    HASH,
    HASH_EXPIRIES,
    STREAM_GROUPS,
    GROUP_CONSUMERS,
    GROUP_PENDING,
    STREAM_ENTRIES,
    STREAM_HEAD,
    END,
    UNFIT,
    FAILED,
};

/* word_add replaces the words in lower case. */
static const char *const reads[END] = {
    [TYPE] = "TYPE key",
    [EXPIRY_TIME] = "PEXPIRETIME key",
    [EXPIRY_LEFT] = "PTTL key",
    [MEMORY] = "MEMORY USAGE key",
    [LENGTH] = "length key",
    [DUMP] = "DUMP key",
    [STRING] = "GETRANGE key first last",
    [LIST] = "LRANGE key first last",
    [SET] = "SSCAN key cursor COUNT count",
    [SORTED_SET] = "ZRANGE key first last WITHSCORES",
    [HASH] = "HSCAN key cursor COUNT count",
    [HASH_EXPIRIES] = "HPEXPIRETIME key FIELDS fields",
    [STREAM_GROUPS] = "XINFO GROUPS key",
    [GROUP_CONSUMERS] = "XINFO CONSUMERS key group",
    [GROUP_PENDING] = "XPENDING key group cursor + count",
    [STREAM_ENTRIES] = "XRANGE key cursor + COUNT count",
    [STREAM_HEAD] = "XINFO STREAM key",
};

static const struct {
    const char *name, *length, *write;
    enum step first;
} types[] = {
    {"string", "STRLEN", NULL, STRING}, {"list", "LLEN", "RPUSH", LIST},
    {"set", "SCARD", "SADD", SET},      {"zset", "ZCARD", "ZADD", SORTED_SET},
    {"hash", "HLEN", "HSET", HASH},     {"stream", "XLEN", NULL, STREAM_GROUPS},
};

enum {
    TYPE_COUNT = sizeof(types) / sizeof(types[0]),
    /* DUMP of a larger key would hold up the source's clients. */
    DUMP_SIZE_MAX = 1 << 20,
    PAYLOAD_SIZE_MAX = 32 << 20, /* The estimate of a size may be far too low. */
    PAYLOAD_FOOTER_SIZE = 10,
    ELEMENT_SIZE_GUESS = 256,
    SMALL_REPLY_SIZE = 64,
    PART_SIZE = 256 << 10, /* A read of a large key aims at this size. */
    COUNT_FIRST = 8,       /* The elements of a large key may be large too. */
    COUNT_MAX = 1000,
    NO_KEY = -2,
};

void admin_key_copy_init(struct admin_key_copy *copy, const struct base_allocator *allocator,
                         struct base_bytes key)
{
    const struct base_builder empty = base_builder_empty(allocator);
    *copy = (struct admin_key_copy){
        .key = key, .reply_size = SMALL_REPLY_SIZE, .cursor = empty, .kept = empty, .words = empty};
}

void admin_key_copy_fini(struct admin_key_copy *copy)
{
    base_builder_fini(&copy->cursor);
    base_builder_fini(&copy->kept);
    base_builder_fini(&copy->words);
}

/* ---- Words ---- */

static void word_push(struct admin_key_copy *copy, struct base_bytes word)
{
    base_builder_append(&copy->words, base_bytes_of(&word, sizeof(word)));
}

static void word_add(struct admin_key_copy *copy, struct base_bytes word)
{
    struct admin_source_reply pairs = copy->items, field, value;
    if (base_slice_is(word, "fields")) {
        word_push(copy, admin_number_word(pairs.number / 2, copy->numbers[0]));
        while (admin_source_reply_next(&pairs, &field) && admin_source_reply_next(&pairs, &value))
            word_push(copy, field.text);
        return;
    }
    if (base_slice_is(word, "key"))
        word = copy->key;
    else if (base_slice_is(word, "length"))
        word = base_bytes_text(types[copy->type].length);
    else if (base_slice_is(word, "group"))
        word = copy->group;
    else if (base_slice_is(word, "cursor"))
        word = base_builder_bytes(&copy->cursor);
    else if (base_slice_is(word, "count"))
        word = admin_number_word((int64_t)copy->count, copy->numbers[0]);
    else if (base_slice_is(word, "first"))
        word = admin_number_word((int64_t)copy->index, copy->numbers[0]);
    else if (base_slice_is(word, "last"))
        word = admin_number_word((int64_t)(copy->index + copy->count - 1), copy->numbers[1]);
    else if (base_slice_is(word, "expiry"))
        word = admin_number_word(copy->expiry_ms, copy->numbers[0]);
    word_push(copy, word);
}

static struct admin_follow_words words_of(const struct admin_key_copy *copy)
{
    return (struct admin_follow_words){(const void *)copy->words.data,
                                       copy->words.size / sizeof(struct base_bytes)};
}

/* Each "?" of the pattern stands for one further argument, which is a struct base_bytes. */
static void words_begin(struct admin_key_copy *copy, const char *pattern, va_list *arguments)
{
    copy->words.size = 0;
    for (struct base_bytes rest = base_bytes_text(pattern); rest.size > 0;) {
        const struct base_bytes word = base_slice_split(&rest, ' ');
        if (arguments != NULL && base_slice_is(word, "?"))
            word_push(copy, va_arg(*arguments, struct base_bytes));
        else
            word_add(copy, word);
    }
}

static void words_write(const struct admin_key_copy *copy, struct base_builder *out)
{
    admin_effect_write(words_of(copy).words, words_of(copy).count, out);
}

static void command_write(struct admin_key_copy *copy, struct base_builder *out,
                          const char *pattern, ...)
{
    va_list arguments;
    va_start(arguments, pattern);
    words_begin(copy, pattern, &arguments);
    va_end(arguments);
    words_write(copy, out);
}

/* ---- Replies ---- */

static void cursor_set(struct admin_key_copy *copy, const char *prefix, struct base_bytes text)
{
    copy->cursor.size = 0;
    base_builder_text(&copy->cursor, prefix);
    base_builder_append(&copy->cursor, text);
}

static void items_keep(struct admin_key_copy *copy, struct admin_source_reply array)
{
    copy->kept.size = 0;
    base_builder_append(&copy->kept, array.items);
    array.items = base_builder_bytes(&copy->kept);
    copy->items = copy->later_items = array;
}

/* Returns whether the page is full, and chooses the size of the next one. */
static bool page_measure(struct admin_key_copy *copy, struct admin_source_reply page,
                         uint64_t count)
{
    const bool is_full = count >= copy->count;
    if (is_full)
        copy->count = 1 + base_earlier(count * PART_SIZE / (page.items.size + 1), COUNT_MAX - 1);
    return is_full;
}

/* The key has gone, or has been replaced. */
static enum step abandon(struct admin_key_copy *copy, struct base_builder *out)
{
    command_write(copy, out, "DEL key");
    return END;
}

static enum step conclude(struct admin_key_copy *copy, struct base_builder *out)
{
    if (copy->expiry_ms != 0)
        command_write(copy, out, "PEXPIREAT key expiry");
    return END;
}

/* ---- Choosing how to read ---- */

static enum step elements_begin(struct admin_key_copy *copy, const struct admin_copy_rules *rules,
                                struct base_builder *out)
{
    const enum step first = types[copy->type].first;
    cursor_set(copy, "0", base_bytes_text("")); /* Scans and the ids of streams both begin there. */
    copy->count = first == STRING              ? base_earlier(PART_SIZE, rules->value_size_max)
                  : copy->size > DUMP_SIZE_MAX ? COUNT_FIRST
                                               : COUNT_MAX;
    copy->reply_size = base_earlier(copy->size, PART_SIZE);
    if (first != STRING)
        command_write(copy, out, "DEL key");
    return first;
}

static enum step size_take(struct admin_key_copy *copy, const struct admin_copy_rules *rules,
                           uint64_t size, struct base_builder *out)
{
    copy->reply_size = copy->size = size;
    return rules->lacks_dump || size > base_earlier(DUMP_SIZE_MAX, rules->value_size_max)
               ? elements_begin(copy, rules, out)
               : DUMP;
}

/* A newer server, or another product, may have a form that torc does not read. */
static bool payload_fits(struct base_bytes payload)
{
    if (payload.size <= PAYLOAD_FOOTER_SIZE || payload.size > PAYLOAD_SIZE_MAX)
        return false;
    const unsigned version = base_get_le16(payload.data + payload.size - PAYLOAD_FOOTER_SIZE);
    return (version <= RDB_VERSION_MAX ||
            (version >= RDB_VERSION_VALKEY_MIN && version <= RDB_VERSION_VALKEY_MAX)) &&
           rdb_form_type(rdb_form_of(payload.data[0], version)) != BASE_TYPE_NONE;
}

static enum step type_take(struct admin_key_copy *copy, struct base_bytes name,
                           struct base_builder *out)
{
    if (base_slice_is(name, "none"))
        return abandon(copy, out);
    while (copy->type < TYPE_COUNT && !base_slice_is(name, types[copy->type].name))
        copy->type++;
    copy->is_stream = base_slice_is(name, "stream");
    return copy->type < TYPE_COUNT ? EXPIRY_TIME : UNFIT;
}

/* ---- Strings, lists, sets, sorted sets and hashes ---- */

static enum step string_take(struct admin_key_copy *copy, struct base_bytes part,
                             struct base_builder *out)
{
    command_write(copy, out, copy->index == 0 ? "SET key ?" : "APPEND key ?", part);
    copy->index += part.size;
    return part.size == copy->count ? STRING : conclude(copy, out);
}

/* Returns the number of elements. A command ends soon after PART_SIZE, since the cluster limits its size. */
static uint64_t elements_write(struct admin_key_copy *copy, struct admin_source_reply items,
                               struct base_builder *out)
{
    const bool has_pairs = copy->step == HASH || copy->step == SORTED_SET;
    struct admin_source_reply first, second = {.number = 0};
    uint64_t count = 0;
    for (size_t size = 0; admin_source_reply_next(&items, &first) &&
                          (!has_pairs || admin_source_reply_next(&items, &second));
         count++) {
        if (size == 0) {
            words_begin(copy, types[copy->type].write, NULL);
            word_push(copy, copy->key);
        }
        word_push(copy, copy->step == SORTED_SET ? second.text : first.text);
        if (has_pairs)
            word_push(copy, copy->step == SORTED_SET ? first.text : second.text);
        size += sizeof(struct base_bytes) + first.text.size + second.text.size;
        if (size >= PART_SIZE || items.number == 0) {
            words_write(copy, out);
            size = 0;
        }
    }
    return count;
}

static enum step range_take(struct admin_key_copy *copy, struct admin_source_reply page,
                            struct base_builder *out)
{
    const uint64_t count = elements_write(copy, page, out);
    copy->index += count;
    return page_measure(copy, page, count) ? copy->step : conclude(copy, out);
}

static enum step scan_continue(struct admin_key_copy *copy, struct base_builder *out)
{
    return base_slice_is(base_builder_bytes(&copy->cursor), "0") ? conclude(copy, out)
                                                                 : types[copy->type].first;
}

/* A scan may return an element twice, which SADD and HSET take. */
static enum step scan_take(struct admin_key_copy *copy, const struct admin_copy_rules *rules,
                           struct admin_source_reply reply, struct base_builder *out)
{
    struct admin_source_reply cursor, page;
    if (!admin_source_reply_next(&reply, &cursor) || !admin_source_reply_next(&reply, &page))
        return FAILED;
    cursor_set(copy, "", cursor.text);
    const uint64_t count = elements_write(copy, page, out);
    (void)page_measure(copy, page, count);
    if (copy->step == SET || count == 0 || rules->lacks_field_expiries)
        return scan_continue(copy, out);
    items_keep(copy, page);
    return HASH_EXPIRIES;
}

static enum step field_expiries_take(struct admin_key_copy *copy, struct admin_source_reply times,
                                     struct base_builder *out)
{
    struct admin_source_reply pairs = copy->items, field, value, time;
    while (admin_source_reply_next(&pairs, &field) && admin_source_reply_next(&pairs, &value) &&
           admin_source_reply_next(&times, &time)) {
        if (time.number == NO_KEY) /* The field has just expired. */
            command_write(copy, out, "HDEL key ?", field.text);
        else if (time.number >= 0)
            command_write(copy, out, "HPEXPIREAT key ? FIELDS 1 ?", ADMIN_NUMBER_WORD(time.number),
                          field.text);
    }
    return scan_continue(copy, out);
}

/* ---- Streams ---- */

/*
 * XCLAIM makes a pending entry only for a message that exists, but the source's message may have been deleted. So the
 * groups come first, each with placeholders for its messages, which are trimmed away again.
 */
static enum step group_next(struct admin_key_copy *copy, struct base_builder *out)
{
    struct admin_source_reply group;
    cursor_set(copy, "0", base_bytes_text(""));
    if (!admin_source_reply_next(&copy->later_items, &group))
        return STREAM_ENTRIES;
    copy->group = admin_source_reply_field(group, "name").text;
    command_write(copy, out, "XGROUP CREATE key group 0");
    return GROUP_CONSUMERS;
}

static enum step groups_take(struct admin_key_copy *copy, struct admin_source_reply groups,
                             struct base_builder *out)
{
    items_keep(copy, groups);
    command_write(copy, out, "XGROUP CREATE key - 0 MKSTREAM");
    command_write(copy, out, "XGROUP DESTROY key -");
    return group_next(copy, out);
}

static enum step consumers_take(struct admin_key_copy *copy, struct admin_source_reply consumers,
                                struct base_builder *out)
{
    struct admin_source_reply consumer;
    while (admin_source_reply_next(&consumers, &consumer))
        command_write(copy, out, "XGROUP CREATECONSUMER key group ?",
                      admin_source_reply_field(consumer, "name").text);
    return GROUP_PENDING;
}

static bool range_continues(struct admin_key_copy *copy, struct admin_source_reply page)
{
    return page_measure(copy, page, (uint64_t)page.number) &&
           !base_slice_is(base_builder_bytes(&copy->cursor),
                          "(18446744073709551615-18446744073709551615");
}

static enum step pending_take(struct admin_key_copy *copy, struct admin_source_reply page,
                              struct base_builder *out)
{
    struct admin_source_reply rest = page, entry, id, consumer, idle, deliveries;
    while (admin_source_reply_next(&rest, &entry)) {
        if (!admin_source_reply_next(&entry, &id) || !admin_source_reply_next(&entry, &consumer) ||
            !admin_source_reply_next(&entry, &idle) ||
            !admin_source_reply_next(&entry, &deliveries))
            return FAILED;
        command_write(copy, out, "XADD key ? - -", id.text);
        const struct base_bytes count = ADMIN_NUMBER_WORD(deliveries.number);
        if (idle.number < 0) /* XNACK has released the entry. */
            command_write(copy, out, "XNACK key group FAIL IDS 1 ? RETRYCOUNT ? FORCE", id.text,
                          count);
        else
            command_write(copy, out, "XCLAIM key group ? 0 ? IDLE ? RETRYCOUNT ? FORCE JUSTID",
                          consumer.text, id.text, ADMIN_NUMBER_WORD(idle.number), count);
        cursor_set(copy, "(", id.text);
    }
    if (range_continues(copy, page))
        return GROUP_PENDING;
    command_write(copy, out, "XTRIM key MAXLEN 0");
    command_write(copy, out, "XSETID key 0-0");
    return group_next(copy, out);
}

static enum step entries_take(struct admin_key_copy *copy, struct admin_source_reply page,
                              struct base_builder *out)
{
    struct admin_source_reply rest = page, entry, id, fields, word;
    for (; admin_source_reply_next(&rest, &entry); copy->index++) {
        if (!admin_source_reply_next(&entry, &id) || !admin_source_reply_next(&entry, &fields))
            return FAILED;
        words_begin(copy, "XADD key", NULL);
        word_push(copy, id.text);
        while (admin_source_reply_next(&fields, &word))
            word_push(copy, word.text);
        words_write(copy, out);
        cursor_set(copy, "(", id.text);
    }
    return range_continues(copy, page) ? STREAM_ENTRIES : STREAM_HEAD;
}

static bool id_is_below(struct base_bytes id, struct base_bytes other)
{
    for (int i = 0; i < 2; i++) {
        uint64_t part = 0, other_part = 0;
        (void)base_number_read_unsigned(base_slice_split(&id, '-'), &part);
        (void)base_number_read_unsigned(base_slice_split(&other, '-'), &other_part);
        if (part != other_part)
            return part < other_part;
    }
    return false;
}

/* Servers before Redis 7.0 count neither the added entries nor the read ones. */
static enum step head_take(struct admin_key_copy *copy, struct admin_source_reply head,
                           struct base_builder *out)
{
    const struct base_bytes last = admin_source_reply_field(head, "last-generated-id").text;
    const struct admin_source_reply added = admin_source_reply_field(head, "entries-added");
    const bool has_counts = added.type == ADMIN_SOURCE_INTEGER;
    const uint64_t count = has_counts ? (uint64_t)added.number : copy->index;
    struct base_bytes top = base_builder_bytes(&copy->cursor);
    struct admin_source_reply groups = copy->items, group;
    (void)base_slice_skip(&top, "(");
    if (id_is_below(last, top) || count < copy->index)
        return abandon(copy, out);
    command_write(copy, out, "XSETID key ? ENTRIESADDED ? MAXDELETEDID ?", last,
                  ADMIN_NUMBER_WORD(count),
                  has_counts ? admin_source_reply_field(head, "max-deleted-entry-id").text
                             : base_bytes_text("0-0"));
    while (admin_source_reply_next(&groups, &group)) {
        const struct admin_source_reply read = admin_source_reply_field(group, "entries-read");
        command_write(copy, out, "XGROUP SETID key ? ? ENTRIESREAD ?",
                      admin_source_reply_field(group, "name").text,
                      admin_source_reply_field(group, "last-delivered-id").text,
                      read.type == ADMIN_SOURCE_INTEGER ? ADMIN_NUMBER_WORD(read.number)
                                                        : base_bytes_text("-1"));
    }
    return conclude(copy, out);
}

/* ---- The order of the reads ---- */

struct admin_follow_words admin_key_copy_ask(struct admin_key_copy *copy,
                                             const struct admin_copy_rules *rules)
{
    TORC_ASSERT(copy->step < END);
    if (copy->step == EXPIRY_TIME && rules->lacks_expiry_times)
        copy->step = EXPIRY_LEFT;
    if (copy->step == MEMORY && rules->lacks_memory_usage)
        copy->step = LENGTH;
    words_begin(copy, reads[copy->step], NULL);
    return words_of(copy);
}

static enum step error_take(struct admin_key_copy *copy, struct admin_copy_rules *rules,
                            struct base_bytes error, struct base_builder *out)
{
    struct base_bytes rest = error;
    const struct base_bytes code = base_slice_split(&rest, ' ');
    if (base_slice_is(code, "WRONGTYPE") || base_slice_is(code, "NOGROUP") ||
        admin_source_error_of(error) == ADMIN_SOURCE_NO_KEY)
        return abandon(copy, out);
    if (!base_slice_is(code, "ERR") && !base_slice_is(code, "NOPERM"))
        return FAILED;
    switch (copy->step) {
    case EXPIRY_TIME:
        rules->lacks_expiry_times = true;
        return EXPIRY_LEFT;
    case MEMORY:
        rules->lacks_memory_usage = true;
        return LENGTH;
    case DUMP:
        rules->lacks_dump = true;
        return elements_begin(copy, rules, out);
    case HASH_EXPIRIES:
        rules->lacks_field_expiries = !rules->has_timed_fields;
        return rules->has_timed_fields ? FAILED : scan_continue(copy, out);
    default:
        return FAILED;
    }
}

static enum step reply_take(struct admin_key_copy *copy, const struct admin_copy_rules *rules,
                            struct admin_source_reply reply, struct base_builder *out)
{
    const uint64_t number = base_earlier((uint64_t)reply.number, UINT32_MAX);
    if (reply.type == ADMIN_SOURCE_NULL || reply.number == NO_KEY)
        return abandon(copy, out);
    if ((reply.type == ADMIN_SOURCE_ARRAY) != (copy->step > STRING))
        return FAILED;
    switch (copy->step) {
    case TYPE:
        return type_take(copy, reply.text, out);
    case EXPIRY_TIME:
    case EXPIRY_LEFT:
        if (reply.number >= 0)
            copy->expiry_ms = (int64_t)base_earlier(
                (uint64_t)reply.number + (copy->step == EXPIRY_LEFT ? rules->unix_ms : 0),
                INT64_MAX);
        return MEMORY;
    case MEMORY:
        return size_take(copy, rules, number, out);
    case LENGTH:
        return size_take(copy, rules,
                         types[copy->type].first == STRING ? number : number * ELEMENT_SIZE_GUESS,
                         out);
    case DUMP:
        if (!payload_fits(reply.text))
            return elements_begin(copy, rules, out);
        command_write(copy, out, "RESTORE key expiry ? REPLACE ABSTTL", reply.text);
        return END;
    case STRING:
        return string_take(copy, reply.text, out);
    case LIST:
    case SORTED_SET:
        return range_take(copy, reply, out);
    case SET:
    case HASH:
        return scan_take(copy, rules, reply, out);
    case HASH_EXPIRIES:
        return field_expiries_take(copy, reply, out);
    case STREAM_GROUPS:
        return groups_take(copy, reply, out);
    case GROUP_CONSUMERS:
        return consumers_take(copy, reply, out);
    case GROUP_PENDING:
        return pending_take(copy, reply, out);
    case STREAM_ENTRIES:
        return entries_take(copy, reply, out);
    default:
        return head_take(copy, reply, out);
    }
}

enum admin_copy_verdict admin_key_copy_take(struct admin_key_copy *copy,
                                            struct admin_copy_rules *rules,
                                            struct admin_source_reply reply,
                                            struct base_builder *out)
{
    TORC_ASSERT(copy->step < END);
    copy->step = reply.type == ADMIN_SOURCE_ERROR ? error_take(copy, rules, reply.text, out)
                                                  : reply_take(copy, rules, reply, out);
    return copy->step < END      ? ADMIN_COPY_OPEN
           : copy->step == END   ? ADMIN_COPY_DONE
           : copy->step == UNFIT ? ADMIN_COPY_UNFIT
                                 : ADMIN_COPY_FAILED;
}
