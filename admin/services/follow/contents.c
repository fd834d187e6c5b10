#include "admin/services/follow/contents.h"

#include <stdlib.h>

#include "admin/services/follow/effect.h"
#include "lib/base/assert.h"
#include "lib/base/slice.h"

enum step {
    TYPE,
    STRING_SIZE,
    STRING,
    LIST,
    SORTED_SET,
    SET_SIZE,
    SET_SCAN,
    SET_MEMBERS,
    HASH_SIZE,
    HASH_SCAN,
    HASH_VALUES,
    HASH_EXPIRIES,
    STREAM_HEAD,
    STREAM_ENTRIES,
    STREAM_GROUPS,
    GROUP_CONSUMERS,
    GROUP_PENDING,
    END,
};

/* word_add replaces the words in lower case. */
static const char *const reads[END] = {
    [TYPE] = "TYPE key",
    [STRING_SIZE] = "STRLEN key",
    [STRING] = "GETRANGE key first last",
    [LIST] = "LRANGE key first last",
    [SORTED_SET] = "ZRANGE key first last WITHSCORES",
    [SET_SIZE] = "SCARD key",
    [SET_SCAN] = "SSCAN key cursor COUNT count",
    [SET_MEMBERS] = "SMISMEMBER key names",
    [HASH_SIZE] = "HLEN key",
    [HASH_SCAN] = "HSCAN key cursor COUNT count NOVALUES",
    [HASH_VALUES] = "HMGET key names",
    [HASH_EXPIRIES] = "HPEXPIRETIME key FIELDS count names",
    [STREAM_HEAD] = "XINFO STREAM key",
    [STREAM_ENTRIES] = "XRANGE key cursor + COUNT count",
    [STREAM_GROUPS] = "XINFO GROUPS key",
    [GROUP_CONSUMERS] = "XINFO CONSUMERS key group",
    [GROUP_PENDING] = "XPENDING key group cursor + count",
};

enum { NO_EXPIRY = -1, PENDING_IDLE_TIME = 2 /* Its index in an item of XPENDING. */ };

/* A string is read in parts. The cluster refuses a part of a long string above value_size_max, which may be 1 KiB. */
enum { PART_SIZE_MAX = 1 << 20, PART_SIZE_MIN = 1 << 10 };

void admin_contents_init(struct admin_contents *contents, const struct base_allocator *allocator,
                         struct base_bytes key)
{
    const struct base_builder empty = base_builder_empty(allocator);
    *contents = (struct admin_contents){
        .key = key, .step = TYPE, .words = empty, .names = empty, .cursor = empty};
    base_builder_text(&contents->cursor, "0"); /* Scans and the ids of streams both begin there. */
}

void admin_contents_fini(struct admin_contents *contents)
{
    base_builder_fini(&contents->words);
    base_builder_fini(&contents->names);
    base_builder_fini(&contents->cursor);
}

static struct base_bytes text_of(const struct torc_value *value)
{
    return base_bytes_of(value->bytes.data, value->bytes.size);
}

/* ---- The listed names: each is a u64 size and its bytes ---- */

static void name_add(struct admin_contents *contents, const struct torc_value *name)
{
    base_put_le64(base_builder_grow(&contents->names, sizeof(uint64_t)), name->bytes.size);
    base_builder_append(&contents->names, text_of(name));
    contents->name_count++;
}

static struct base_bytes name_next(const struct admin_contents *contents, size_t *at)
{
    TORC_ASSERT(*at < contents->names.size);
    const uint8_t *head = contents->names.data + *at;
    const struct base_bytes name = base_bytes_of(head + sizeof(uint64_t), base_get_le64(head));
    *at += sizeof(uint64_t) + name.size;
    return name;
}

static void names_drop(struct admin_contents *contents, size_t count)
{
    size_t at = 0;
    for (size_t i = 0; i < count; i++)
        (void)name_next(contents, &at);
    base_builder_consume(&contents->names, at);
    contents->name_count -= count;
}

/* ---- Reads ---- */

static void word_add(struct admin_contents *contents, struct base_bytes word)
{
    size_t at = 0;
    if (base_slice_is(word, "names")) {
        for (size_t i = 0; i < contents->asked; i++) {
            word = name_next(contents, &at);
            base_builder_append(&contents->words, base_bytes_of(&word, sizeof(word)));
        }
        return;
    }
    if (base_slice_is(word, "key"))
        word = contents->key;
    else if (base_slice_is(word, "group"))
        word = name_next(contents, &at);
    else if (base_slice_is(word, "cursor"))
        word = base_builder_bytes(&contents->cursor);
    else if (base_slice_is(word, "count"))
        word = admin_number_word((int64_t)contents->asked, contents->numbers[0]);
    else if (base_slice_is(word, "first"))
        word = admin_number_word((int64_t)contents->index, contents->numbers[0]);
    else if (base_slice_is(word, "last"))
        word = admin_number_word((int64_t)(contents->index + contents->asked - 1),
                                 contents->numbers[1]);
    base_builder_append(&contents->words, base_bytes_of(&word, sizeof(word)));
}

bool admin_contents_asks_source(const struct admin_contents *contents)
{
    return contents->step != SET_SCAN && contents->step != HASH_SCAN;
}

struct admin_follow_words admin_contents_ask(struct admin_contents *contents, size_t elements)
{
    const enum step step = contents->step;
    TORC_ASSERT(step < END);
    TORC_ASSERT(elements > 0);
    /* A field is dropped after its expiry, so that read must name no field whose value was not compared. */
    const size_t most = step == HASH_EXPIRIES                        ? contents->asked
                        : step == HASH_VALUES || step == SET_MEMBERS ? contents->name_count
                                                                     : elements;
    contents->asked = step == STRING ? contents->part_size : elements < most ? elements : most;
    contents->words.size = 0;
    for (struct base_bytes rest = base_bytes_text(reads[step]); rest.size > 0;)
        word_add(contents, base_slice_split(&rest, ' '));
    return (struct admin_follow_words){(const void *)contents->words.data,
                                       contents->words.size / sizeof(struct base_bytes)};
}

/* ---- Replies: the cluster's are in RESP3, and the source's in RESP2 ---- */

/* The other fields of XINFO are times, or depend on the server's version and on how it stores a stream. */
static bool field_counts(struct base_bytes name)
{
    static const char *const names[] = {"name", "last-delivered-id", "last-generated-id",
                                        "max-deleted-entry-id", "entries-added"};
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        if (base_slice_is(name, names[i]))
            return true;
    }
    return false;
}

static const struct torc_value *field_find(const struct torc_value *map, struct base_bytes name)
{
    static const struct torc_value none;
    for (size_t i = 0; i + 1 < map->count; i += 2) {
        if (base_bytes_equal(text_of(&map->items[i]), name))
            return &map->items[i + 1];
    }
    return &none;
}

static bool values_match(const struct torc_value *ours, struct admin_source_reply theirs)
{
    struct admin_source_reply name, item;
    bool matches = theirs.type == ADMIN_SOURCE_ARRAY;
    switch (ours->kind) {
    case TORC_VALUE_INTEGER:
        return theirs.type == ADMIN_SOURCE_INTEGER && theirs.number == ours->integer;
    case TORC_VALUE_DOUBLE: /* Servers print a score in different ways. */
        return strtod(admin_source_show(theirs.text).text, NULL) == ours->real;
    case TORC_VALUE_BYTES:
    case TORC_VALUE_STATUS:
        return (theirs.type == ADMIN_SOURCE_BULK || theirs.type == ADMIN_SOURCE_STATUS) &&
               base_bytes_equal(theirs.text, text_of(ours));
    case TORC_VALUE_ARRAY:
        for (size_t i = 0; i < ours->count && matches; i++)
            matches =
                admin_source_reply_next(&theirs, &item) && values_match(&ours->items[i], item);
        return matches && theirs.number == 0;
    case TORC_VALUE_MAP:
        while (matches && admin_source_reply_next(&theirs, &name) &&
               admin_source_reply_next(&theirs, &item))
            matches = !field_counts(name.text) || values_match(field_find(ours, name.text), item);
        return matches;
    default:
        return ours->kind == TORC_VALUE_NULL && theirs.type == ADMIN_SOURCE_NULL;
    }
}

/* RESP3 nests a member with its score, and RESP2 does not. Both nest a pending entry. */
static bool rows_match(enum step step, const struct torc_value *ours,
                       struct admin_source_reply theirs)
{
    struct admin_source_reply nested, item, *row = step == SORTED_SET ? &theirs : &nested;
    for (size_t i = 0; i < ours->count; i++) {
        if (row == &nested && !admin_source_reply_next(&theirs, &nested))
            return false;
        for (size_t j = 0; j < ours->items[i].count; j++) {
            if (!admin_source_reply_next(row, &item) ||
                (j != PENDING_IDLE_TIME && !values_match(&ours->items[i].items[j], item)))
                return false;
        }
    }
    return theirs.type == ADMIN_SOURCE_ARRAY && theirs.number == 0;
}

static bool replies_match(enum step step, const struct torc_value *ours,
                          const struct admin_source_reply *theirs)
{
    if (theirs != NULL)
        return step == SORTED_SET || step == GROUP_PENDING ? rows_match(step, ours, *theirs)
                                                           : values_match(ours, *theirs);
    /* No field expires in a server without HPEXPIRETIME. */
    for (size_t i = 0; i < ours->count; i++) {
        if (ours->items[i].integer != NO_EXPIRY)
            return false;
    }
    return step == HASH_EXPIRIES;
}

/* ---- The order of the reads ---- */

static enum step type_step(struct base_bytes type)
{
    static const char *const types[END] = {
        [STRING_SIZE] = "string", [LIST] = "list",      [SORTED_SET] = "zset",
        [SET_SIZE] = "set",       [HASH_SIZE] = "hash", [STREAM_HEAD] = "stream"};
    enum step step = TYPE;
    while (step < END && (types[step] == NULL || !base_slice_is(type, types[step])))
        step++;
    return step; /* END: the key has just expired on both sides. */
}

static void scan_take(struct admin_contents *contents, const struct torc_value *page)
{
    TORC_ASSERT(page->count == 2); /* The router in this process has made the reply. */
    contents->cursor.size = 0;
    base_builder_append(&contents->cursor, text_of(&page->items[0]));
    for (size_t i = 0; i < page->items[1].count; i++)
        name_add(contents, &page->items[1].items[i]);
}

static enum step members_step(const struct admin_contents *contents, enum step scan)
{
    if (contents->name_count > 0)
        return scan + 1;
    return base_slice_is(base_builder_bytes(&contents->cursor), "0") ? END : scan;
}

/* Moves the cursor behind the page's last id. False: the range has ended, and the cursor is ready for another one. */
static bool range_continues(struct admin_contents *contents, const struct torc_value *page)
{
    static const char highest[] = "18446744073709551615-18446744073709551615";
    const struct base_bytes last = page->count == contents->asked
                                       ? text_of(&page->items[page->count - 1].items[0])
                                       : base_bytes_text(highest);
    bool continues = !base_slice_is(last, highest);
    contents->cursor.size = 0;
    base_builder_text(&contents->cursor, continues ? "(" : "0");
    if (continues)
        base_builder_append(&contents->cursor, last);
    return continues;
}

static enum step step_next(struct admin_contents *contents, const struct torc_value *ours)
{
    const enum step step = contents->step;
    switch (step) {
    case TYPE:
        return type_step(text_of(ours));
    case STRING_SIZE:
        contents->string_size = (uint64_t)ours->integer;
        contents->part_size = PART_SIZE_MAX;
        return STRING;
    case STRING:
        contents->index += contents->asked;
        return contents->index < contents->string_size ? step : END;
    case LIST:
    case SORTED_SET:
        contents->index += ours->count;
        return ours->count == contents->asked ? step : END;
    case SET_SCAN:
    case HASH_SCAN:
        scan_take(contents, ours);
        return members_step(contents, step);
    case SET_MEMBERS:
    case HASH_EXPIRIES:
        names_drop(contents, contents->asked);
        return members_step(contents, step == SET_MEMBERS ? SET_SCAN : HASH_SCAN);
    case STREAM_ENTRIES:
        return range_continues(contents, ours) ? step : STREAM_GROUPS;
    case STREAM_GROUPS:
        for (size_t i = 0; i < ours->count; i++)
            name_add(contents, field_find(&ours->items[i], base_bytes_text("name")));
        return contents->name_count > 0 ? GROUP_CONSUMERS : END;
    case GROUP_PENDING:
        if (range_continues(contents, ours))
            return step;
        names_drop(contents, 1);
        return contents->name_count > 0 ? GROUP_CONSUMERS : END;
    default:
        return step + 1;
    }
}

enum admin_contents_verdict admin_contents_judge(struct admin_contents *contents,
                                                 const struct torc_value *ours,
                                                 const struct admin_source_reply *theirs)
{
    TORC_ASSERT(contents->step < END);
    if (ours->kind == TORC_VALUE_ERROR && contents->step == STRING &&
        contents->part_size > PART_SIZE_MIN) {
        contents->part_size /= 2;
        return ADMIN_CONTENTS_OPEN;
    }
    if (ours->kind == TORC_VALUE_ERROR ||
        (admin_contents_asks_source(contents) && !replies_match(contents->step, ours, theirs)))
        return ADMIN_CONTENTS_DIFFERENT;
    contents->step = step_next(contents, ours);
    return contents->step == END ? ADMIN_CONTENTS_EQUAL : ADMIN_CONTENTS_OPEN;
}
