/*
 * The samples are the files of the fuzz corpus. Redis 6.2, 8.6 and 8.8 and Valkey 9.1 wrote them, except
 * forms 1, 3, 4, 5, 10 and 19. tests/cluster/router/payloads gets forms 4, 5 and 19 from Redis 7.0.
 */
#include "router/rdb/value.h"

#include <criterion/criterion.h>
#include <stdio.h>

#include "lib/collection/elements.h"
#include "lib/collection/stream.h"
#include "lib/collection/words.h"
#include "router/rdb/packed.h"
#include "tests/lib/counting.h"

#define BYTES(text) base_bytes_of(text, sizeof(text) - 1)

enum { ROOM = 64 << 10, ELEMENT_SIZE_MAX = 2000 };

static struct base_bytes sample(unsigned form, uint8_t memory[static 512])
{
    char path[64];
    snprintf(path, sizeof(path), "tests/fuzz/router/rdb/corpus/form%u", form);
    FILE *file = fopen(path, "rb");
    cr_assert_not_null(file, "%s", path);
    size_t size = fread(memory, 1, 512, file);
    fclose(file);
    return base_bytes_of(memory, size);
}

static void word_show(struct base_builder *text, const char *before, struct base_bytes word)
{
    base_builder_text(text, before);
    base_builder_append(text, word);
}

static void stream_show(struct collection *stream, struct base_builder *text)
{
    struct collection_entry entry;
    struct collection_group group;
    struct collection_pending pending;
    struct base_bytes word;
    for (uint64_t i = 0; collection_entry_at(stream, i, &entry); i++) {
        base_builder_format(text, " %d-%d", (int)entry.id.ms, (int)entry.id.sequence);
        for (size_t at = 0; collection_word_next(entry.fields, &at, &word);)
            word_show(text, ",", word);
    }
    struct collection_stream state = collection_stream_get(stream);
    base_builder_format(text, " last=%d deleted=%d added=%d", (int)state.last.ms,
                        (int)state.deleted.ms, (int)state.added);
    if (!collection_group_find(stream, base_bytes_text("g"), &group))
        return;
    base_builder_format(text, " at=%d read=%d", (int)group.last.ms, (int)group.entries_read);
    struct collection_span span =
        collection_pending_of_group(stream, group.number, COLLECTION_ID_MIN, COLLECTION_ID_MAX);
    for (uint64_t i = 0; i < span.count; i++) {
        cr_assert(collection_pending_at(stream, group.number, span.first + i, &pending));
        base_builder_format(text, " %dx%d", (int)pending.id.ms, (int)pending.deliveries);
        word_show(text, ",", pending.consumer);
    }
}

/* A set has no order, so only its size is shown. */
static void show(struct collection *collection, struct base_builder *text)
{
    enum base_type type = collection->head.type;
    struct collection_element element;
    base_builder_format(text, "%s %d", base_type_name(type), (int)collection_count(collection));
    if (type == BASE_TYPE_STREAM)
        stream_show(collection, text);
    for (uint64_t i = 0; type != BASE_TYPE_STREAM && type != BASE_TYPE_SET &&
                         collection_element_at(collection, i, &element);
         i++) {
        word_show(text, " ", element.name);
        if (type == BASE_TYPE_HASH)
            word_show(text, "=", element.value);
        if (type == BASE_TYPE_ZSET)
            base_builder_format(text, "=%g", element.score);
    }
}

/* Reads a form and a value. If that works, appends the value as text and as the writer has it. */
static enum rdb_status convert(struct base_bytes bytes, struct base_builder *text,
                               struct base_builder *written)
{
    struct counting counting;
    const struct collection_config config = {.allocator = counting_init(&counting),
                                             .value_size_max = ELEMENT_SIZE_MAX,
                                             .page_size = COLLECTION_PAGE_SIZE};
    struct rdb_input input = {.rest = bytes, .room = ROOM};
    struct collection collection;
    collection_init(&collection, &config);
    rdb_value_read(&input, (uint8_t)rdb_big_endian_read(&input, 1), &collection);
    if (rdb_input_is_ok(&input) && text != NULL) {
        cr_assert_eq(input.rest.size, 0);
        show(&collection, text);
        rdb_value_write(&collection, written);
    }
    collection_fini(&collection);
    cr_assert_lt(counting.bytes_peak, 8 * ROOM);
    counting_fini(&counting);
    return input.status;
}

static enum rdb_status status_of(struct base_bytes bytes)
{
    return convert(bytes, NULL, NULL);
}

/* All forms of a type give the same value, and so does what the writer makes of it. No part of a sample
 * is a value. */
Test(rdb_value, reads_each_form)
{
    static const struct {
        unsigned forms[5];
        const char *text;
    } cases[] = {
        {{1, 10, 14, 18}, "list 7 a 5 -100 300 70000 1073741824 1099511627776"},
        {{2, 11, 20}, "set 2"},
        {{3, 5, 12, 17}, "zset 3 b=-inf a=1.5 3=2"},
        {{4, 13, 16}, "hash 2 a=1 b="},
        {{15}, "stream 2 1-5,a,b 3-0,d,e last=3 deleted=0 added=2 at=2 read=-1 1x1,c 2x1,c"},
        {{19, 21, 26, 27},
         "stream 2 1-5,a,b 3-0,d,e last=3 deleted=2 added=3 at=2 read=2 1x1,c 2x1,c"},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        for (const unsigned *form = cases[i].forms; *form != 0; form++) {
            struct base_builder text = base_builder_empty(base_allocator_system());
            struct base_builder written[2] = {text, text};
            uint8_t memory[512];
            struct base_bytes bytes = sample(*form, memory);
            for (size_t size = 0; size < bytes.size; size++)
                cr_assert_eq(status_of(base_bytes_of(memory, size)), RDB_MALFORMED);
            for (int round = 0; round < 2; round++) {
                text.size = 0;
                cr_assert_eq(convert(bytes, &text, &written[round]), RDB_OK, "%u", *form);
                cr_assert(
                    base_bytes_equal(base_builder_bytes(&text), base_bytes_text(cases[i].text)),
                    "%u: %.*s", *form, (int)text.size, text.data);
                bytes = base_builder_bytes(&written[round]);
            }
            base_builder_fini(&text);
            base_builder_fini(&written[0]);
            base_builder_fini(&written[1]);
        }
    }
}

/* Each of these values is well encoded, but is no collection. */
Test(rdb_value, refuses_what_no_command_can_make)
{
    const struct base_bytes values[] = {
        BYTES("\0\1x"),                                     /* A string. */
        BYTES("\7\1x"),                                     /* A module's value. */
        BYTES("\xff\1x"),                                   /* No form. */
        BYTES("\1\0"),                                      /* No elements. */
        BYTES("\x10\7\7\0\0\0\0\0\xff"),                    /* No elements. */
        BYTES("\x12\1\2\7\7\0\0\0\0\0\xff"),                /* Only an empty node. */
        BYTES("\x12\1\3\1x"),                               /* No kind of node. */
        BYTES("\2\2\0015\xc0\5"),                           /* Twice 5. */
        BYTES("\4\2\1x\1y\1x\1z"),                          /* A field twice. */
        BYTES("\3\2\1x\0011\1x\0012"),                      /* A member twice. */
        BYTES("\x14\x0b\x0b\0\0\0\2\0\1\1\1\1\xff"),        /* Twice 1. */
        BYTES("\x10\x09\x09\0\0\0\1\0\1\1\xff"),            /* A field without a value. */
        BYTES("\3\1\1x\xfd"),                               /* NaN. */
        BYTES("\5\1\1x\0\0\0\0\0\0\xf8\x7f"),               /* NaN. */
        BYTES("\x11\x0e\x0e\0\0\0\2\0\1\1\x83nan\4\xff"),   /* NaN. */
        BYTES("\x11\x0c\x0c\0\0\0\2\0\1\1\x81x\2\xff"),     /* No score. */
        BYTES("\1\x81\xff\xff\xff\xff\xff\xff\xff\xff\1x"), /* A count that would take years. */
    };
    for (size_t i = 0; i < sizeof(values) / sizeof(values[0]); i++)
        cr_assert_eq(status_of(values[i]), RDB_MALFORMED, "%zu", i);
    cr_assert_eq(status_of(BYTES("\x12\2\2\7\7\0\0\0\0\0\xff\1\1x")), RDB_OK);
}

/* One changed byte makes a stream contradict itself. */
Test(rdb_value, refuses_a_stream_that_contradicts_itself)
{
    static const struct {
        size_t at;
        uint8_t from, to;
    } changes[] = {
        {26, 2, 3},  /* The node's live entries. */
        {28, 1, 0},  /* Its deleted entries. */
        {46, 4, 5},  /* The items of an entry. */
        {62, 2, 0},  /* The last entry comes before the first. */
        {78, 2, 3},  /* The length. */
        {79, 3, 2},  /* The last id is below the last entry. */
        {85, 3, 1},  /* Fewer entries were added than there are. */
        {125, 2, 0}, /* The pending entries do not ascend. */
        {162, 2, 1}, /* A pending entry has no consumer. */
        {170, 1, 7}, /* The consumer has an entry that is not pending. */
    };
    for (size_t i = 0; i < sizeof(changes) / sizeof(changes[0]); i++) {
        uint8_t memory[512];
        struct base_bytes bytes = sample(21, memory);
        cr_assert_eq(memory[changes[i].at], changes[i].from, "%zu", i);
        memory[changes[i].at] = changes[i].to;
        cr_assert_eq(status_of(bytes), RDB_MALFORMED, "%zu", i);
    }
}

/* Groups and the consumers of a group have different names, and a pending entry has one consumer. */
Test(rdb_value, refuses_duplicates_in_groups)
{
#define EMPTY   "\x0f\0\0\0\0"
#define ZEROS   "\0\0\0\0\0\0\0\0"
#define PENDING "\1\1g\0\0\1" ZEROS ZEROS ZEROS "\1"
    cr_assert_eq(status_of(BYTES(EMPTY "\2\1g\0\0\0\0\1h\0\0\0\0")), RDB_OK);
    cr_assert_eq(status_of(BYTES(EMPTY "\2\1g\0\0\0\0\1g\0\0\0\0")), RDB_MALFORMED);
    cr_assert_eq(status_of(BYTES(EMPTY PENDING "\2\1x" ZEROS "\1" ZEROS ZEROS "\1y" ZEROS "\0")),
                 RDB_OK);
    cr_assert_eq(status_of(BYTES(EMPTY PENDING "\2\1x" ZEROS "\1" ZEROS ZEROS "\1x" ZEROS "\0")),
                 RDB_MALFORMED);
    cr_assert_eq(
        status_of(BYTES(EMPTY PENDING "\2\1x" ZEROS "\1" ZEROS ZEROS "\1y" ZEROS "\1" ZEROS ZEROS)),
        RDB_MALFORMED);
}

/* Compressed strings, and fields that the entries of a node share, grow when they are read. */
Test(rdb_value, a_small_input_cannot_take_much_memory)
{
    static const uint8_t zeros[ELEMENT_SIZE_MAX + 1];
    const struct base_bytes word = base_bytes_of(zeros, ELEMENT_SIZE_MAX);
    struct base_builder out = base_builder_empty(base_allocator_system());
    struct rdb_listpack items = {.bytes = out};
    base_builder_text(&out, "\1\1");
    rdb_string_write(&out, base_bytes_of(zeros, sizeof(zeros)));
    cr_assert_eq(status_of(base_builder_bytes(&out)), RDB_TOO_LARGE);

    out.size = 1;
    rdb_number_write(&out, 1000);
    for (int i = 0; i < 1000; i++)
        rdb_string_write(&out, word);
    cr_assert_eq(status_of(base_builder_bytes(&out)), RDB_TOO_LARGE);

    rdb_listpack_begin(&items);
    rdb_listpack_add_integer(&items, 1000);
    rdb_listpack_add_integer(&items, 0);
    rdb_listpack_add_integer(&items, 1);
    rdb_listpack_add(&items, word);
    rdb_listpack_add_integer(&items, 0);
    for (int64_t i = 1; i <= 1000; i++) {
        const int64_t entry[] = {2 /* shares the fields */, i, 0, 7 /* value */, 4 /* items */};
        for (size_t k = 0; k < 5; k++)
            rdb_listpack_add_integer(&items, entry[k]);
    }
    out.size = 0;
    base_builder_append(&out, BYTES("\x0f\1\x10" ZEROS ZEROS));
    rdb_string_write(&out, rdb_listpack_end(&items));
    cr_assert_eq(status_of(base_builder_bytes(&out)), RDB_TOO_LARGE);
    base_builder_fini(&items.bytes);
    base_builder_fini(&out);
}
