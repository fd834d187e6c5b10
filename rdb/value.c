#include "rdb/value.h"

#include <math.h>

#include "base/assert.h"
#include "collection/elements.h"
#include "collection/words.h"
#include "rdb/packed.h"
#include "rdb/value_int.h"

enum { FORM_LIST = 1, FORM_SET = 2, FORM_HASH = 4, FORM_ZSET = 5, FORM_STREAM = 19 };
enum { FORM_TIMED_PACKED = 25 }; /* A small hash keeps it after the last HPERSIST. */
enum { NODE_SINGLE = 1, NODE_PACKED = 2 };
enum { SIZE_OF_NAN = 253, SIZE_OF_INFINITY, SIZE_OF_MINUS_INFINITY };

static const struct rdb_form forms[] = {
    [RDB_FORM_STRING] = {.type = BASE_TYPE_STRING, .layout = RDB_PLAIN},
    [FORM_LIST] = {.type = BASE_TYPE_LIST, .layout = RDB_PLAIN},
    [FORM_SET] = {.type = BASE_TYPE_SET, .layout = RDB_PLAIN},
    [3] = {.type = BASE_TYPE_ZSET, .layout = RDB_TEXT_SCORES},
    [FORM_HASH] = {.type = BASE_TYPE_HASH, .layout = RDB_PLAIN},
    [FORM_ZSET] = {.type = BASE_TYPE_ZSET, .layout = RDB_PLAIN},
    [10] = {.type = BASE_TYPE_LIST, .layout = RDB_PACKED, .container = RDB_ZIPLIST},
    [11] = {.type = BASE_TYPE_SET, .layout = RDB_PACKED, .container = RDB_INTSET},
    [12] = {.type = BASE_TYPE_ZSET, .layout = RDB_PACKED, .container = RDB_ZIPLIST},
    [13] = {.type = BASE_TYPE_HASH, .layout = RDB_PACKED, .container = RDB_ZIPLIST},
    [14] = {.type = BASE_TYPE_LIST, .layout = RDB_QUICKLIST, .container = RDB_ZIPLIST},
    [15] = {.type = BASE_TYPE_STREAM, .layout = RDB_STREAM, .version = 1},
    [16] = {.type = BASE_TYPE_HASH, .layout = RDB_PACKED, .container = RDB_LISTPACK},
    [17] = {.type = BASE_TYPE_ZSET, .layout = RDB_PACKED, .container = RDB_LISTPACK},
    [18] = {.type = BASE_TYPE_LIST, .layout = RDB_QUICKLIST_2, .container = RDB_LISTPACK},
    [FORM_STREAM] = {.type = BASE_TYPE_STREAM, .layout = RDB_STREAM, .version = 2},
    [20] = {.type = BASE_TYPE_SET, .layout = RDB_PACKED, .container = RDB_LISTPACK},
    [21] = {.type = BASE_TYPE_STREAM, .layout = RDB_STREAM, .version = 3},
    [22] = {.type = BASE_TYPE_HASH, .layout = RDB_TIMED_FIELDS},
    [23] = {.type = BASE_TYPE_HASH, .layout = RDB_TIMED_FIELDS},
    [24] = {.type = BASE_TYPE_HASH, .layout = RDB_TIMED_FIELDS},
    [FORM_TIMED_PACKED] = {.type = BASE_TYPE_HASH,
                           .layout = RDB_TIMED_FIELDS,
                           .container = RDB_LISTPACK},
    [26] = {.type = BASE_TYPE_STREAM, .layout = RDB_STREAM, .version = 4},
    [27] = {.type = BASE_TYPE_STREAM, .layout = RDB_STREAM, .version = 5},
};

enum base_type rdb_form_type(uint8_t form)
{
    return form < sizeof(forms) / sizeof(forms[0]) && forms[form].layout != RDB_UNKNOWN
               ? forms[form].type
               : BASE_TYPE_NONE;
}

const struct rdb_form *rdb_form_find(uint8_t form)
{
    TORC_ASSERT(rdb_form_type(form) != BASE_TYPE_NONE);
    return &forms[form];
}

uint8_t rdb_form_written(enum base_type type)
{
    static const uint8_t form_of[] = {
        [BASE_TYPE_STRING] = RDB_FORM_STRING, [BASE_TYPE_LIST] = FORM_LIST,
        [BASE_TYPE_SET] = FORM_SET,           [BASE_TYPE_ZSET] = FORM_ZSET,
        [BASE_TYPE_HASH] = FORM_HASH,         [BASE_TYPE_STREAM] = FORM_STREAM};
    TORC_ASSERT(type <= BASE_TYPE_STREAM);
    return form_of[type];
}

/* ---- Reading ---- */

bool rdb_reader_has_room(struct rdb_reader *reader, size_t word_size)
{
    struct collection *collection = reader->collection;
    const struct rdb_spill *spill = reader->spill;
    if (spill != NULL && collection_size(collection) > spill->size_max &&
        !collection->head.is_flat && rdb_input_is_ok(reader->input) &&
        rdb_input_require(reader->input, spill->take(spill->context, collection), RDB_TOO_LARGE)) {
        collection_start(collection, collection->head.type);
        collection->head.is_flat = false; /* A flat portion would have other keys. */
    }
    return rdb_input_require(reader->input,
                             word_size <= collection->config.value_size_max &&
                                 collection_size(collection) <= reader->size_max &&
                                 collection->trouble == TORC_OK,
                             RDB_TOO_LARGE);
}

static void element_add(struct rdb_reader *reader, struct collection_element element)
{
    size_t size = element.name.size > element.value.size ? element.name.size : element.value.size;
    if (!rdb_input_expect(reader->input, !isnan(element.score)) ||
        !rdb_reader_has_room(reader, size))
        return;
    bool is_new = collection_element_put(reader->collection, element);
    if (rdb_reader_has_room(reader, 0))
        (void)rdb_input_expect(reader->input, is_new);
}

static double score_of(struct base_bytes text)
{
    double score;
    return text.size > 0 && collection_score_parse(text, false /* is_strict */, &score) ? score
                                                                                        : NAN;
}

double rdb_score_read(struct rdb_input *input, enum rdb_layout layout)
{
    if (layout == RDB_PLAIN) {
        uint64_t bits = rdb_little_endian_read(input, sizeof(bits));
        double score;
        memcpy(&score, &bits, sizeof(score));
        return score;
    }
    uint64_t size = rdb_big_endian_read(input, 1);
    if (size < SIZE_OF_NAN)
        return score_of(rdb_bytes_read(input, size));
    return size == SIZE_OF_INFINITY ? INFINITY : size == SIZE_OF_MINUS_INFINITY ? -INFINITY : NAN;
}

static void element_read(struct rdb_reader *reader, const struct rdb_form *form)
{
    struct collection_element element = {.name = rdb_string_read(reader->input, &reader->first)};
    if (form->type == BASE_TYPE_HASH)
        element.value = rdb_string_read(reader->input, &reader->second);
    else if (form->type == BASE_TYPE_ZSET)
        element.score = rdb_score_read(reader->input, form->layout);
    element_add(reader, element);
}

static void container_read(struct rdb_reader *reader, const struct rdb_form *form)
{
    struct rdb_packed packed =
        rdb_packed_open(form->container, rdb_string_read(reader->input, &reader->first));
    struct rdb_item name, second;
    while (rdb_input_is_ok(reader->input) && rdb_packed_next(&packed, &name)) {
        struct collection_element element = {.name = rdb_item_text(&name)};
        if (form->type == BASE_TYPE_HASH) {
            second = rdb_packed_take(&packed);
            element.value = rdb_item_text(&second);
            (void)rdb_input_require(reader->input,
                                    form->layout != RDB_TIMED_FIELDS ||
                                        rdb_packed_take_integer(&packed) == 0,
                                    RDB_FIELDS_EXPIRE);
        } else if (form->type == BASE_TYPE_ZSET) {
            second = rdb_packed_take(&packed);
            element.score = score_of(rdb_item_text(&second));
        }
        element_add(reader, element);
    }
    (void)rdb_input_expect(reader->input, rdb_input_is_ok(&packed.input));
}

static void elements_read(struct rdb_reader *reader, const struct rdb_form *form)
{
    struct rdb_input *input = reader->input;
    uint64_t count = form->layout == RDB_PACKED ? 1 : rdb_number_read(input);
    for (; count > 0 && rdb_input_is_ok(input); count--) {
        uint64_t node = form->layout == RDB_QUICKLIST_2 ? rdb_number_read(input)
                        : form->layout == RDB_PACKED || form->layout == RDB_QUICKLIST ? NODE_PACKED
                                                                                      : NODE_SINGLE;
        if (node == NODE_SINGLE)
            element_read(reader, form);
        else if (rdb_input_expect(input, node == NODE_PACKED))
            container_read(reader, form);
    }
    (void)rdb_input_expect(input,
                           reader->spill != NULL || collection_count(reader->collection) > 0);
}

void rdb_value_read_spilling(struct rdb_input *input, uint8_t form, struct collection *collection,
                             const struct rdb_spill *spill)
{
    enum base_type type = rdb_form_type(form);
    bool may_persist = form == FORM_TIMED_PACKED && spill != NULL;
    if (!rdb_input_expect(input, type != BASE_TYPE_NONE && type != BASE_TYPE_STRING) ||
        !rdb_input_require(input, forms[form].layout != RDB_TIMED_FIELDS || may_persist,
                           RDB_FIELDS_EXPIRE))
        return;
    struct base_builder empty = base_builder_empty(collection->config.allocator);
    struct rdb_reader reader = {input, collection, spill, input->room, empty, empty};
    collection_start(collection, type);
    if (type == BASE_TYPE_STREAM) {
        rdb_stream_read(&reader, forms[form].version);
    } else if (may_persist) {
        rdb_bytes_skip(input, RDB_TIME_SIZE);
        container_read(&reader, &forms[form]);
    } else {
        elements_read(&reader, &forms[form]);
    }
    (void)rdb_reader_has_room(&reader, 0);
    base_builder_fini(&reader.first);
    base_builder_fini(&reader.second);
}

void rdb_value_read(struct rdb_input *input, uint8_t form, struct collection *collection)
{
    rdb_value_read_spilling(input, form, collection, NULL);
}

/* ---- Writing ---- */

/* Redis chooses a compact encoding by itself when it loads a plain form. */
static void elements_write(const struct rdb_writer *writer)
{
    struct collection *collection = writer->collection;
    struct base_builder *out = writer->out;
    enum base_type type = collection->head.type;
    struct collection_element element;
    rdb_number_write(out, collection_count(collection));
    for (uint64_t i = 0; collection_element_at(collection, i, &element); i++) {
        collection_spend(collection,
                         rdb_string_work(element.name.size) + rdb_string_work(element.value.size));
        rdb_string_write(out, element.name);
        if (type == BASE_TYPE_HASH) {
            rdb_string_write(out, element.value);
        } else if (type == BASE_TYPE_ZSET) {
            uint64_t bits;
            memcpy(&bits, &element.score, sizeof(bits));
            base_put_le64(base_builder_grow(out, sizeof(bits)), bits);
        }
        rdb_writer_drain(writer);
    }
}

void rdb_value_write_draining(struct collection *collection, struct base_builder *out,
                              const struct rdb_drain *drain, struct rdb_dialect *dialect)
{
    const struct rdb_writer writer = {collection, out, drain, dialect};
    if (collection->head.type == BASE_TYPE_STREAM)
        rdb_stream_write(&writer);
    else
        elements_write(&writer);
}

void rdb_value_write(struct collection *collection, struct base_builder *out)
{
    enum base_type type = collection->head.type;
    TORC_ASSERT(type >= BASE_TYPE_LIST && type <= BASE_TYPE_STREAM);
    (void)collection_tree_want(collection_first_tree(collection), 0, UINT64_MAX);
    if (type == BASE_TYPE_STREAM)
        (void)collection_tree_want(collection_second_tree(collection), 0, UINT64_MAX);
    if (collection->trouble != TORC_OK)
        return;
    rdb_byte_write(out, rdb_form_written(type));
    rdb_value_write_draining(collection, out, NULL /* drain */, NULL /* dialect */);
}
