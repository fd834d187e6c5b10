#include "rdb/value.h"

#include <math.h>

#include "base/assert.h"
#include "collection/elements.h"
#include "collection/words.h"
#include "rdb/packed.h"
#include "rdb/value_int.h"

enum layout {
    UNKNOWN,
    PLAIN,       /* A count, and the strings of so many elements. A score is a double of 8 bytes. */
    TEXT_SCORES, /* The same, but a score is a byte for its size, and its text. */
    PACKED,      /* One container. */
    QUICKLIST,   /* A count, and so many containers. */
    QUICKLIST_2, /* The same, but a number before each says if it is a single element instead. */
    STREAM,
    FIELDS_EXPIRE,
};

enum { FORM_LIST = 1, FORM_SET = 2, FORM_HASH = 4, FORM_ZSET = 5, FORM_STREAM = 19 };
enum { NODE_SINGLE = 1, NODE_PACKED = 2 };
enum { SIZE_OF_NAN = 253, SIZE_OF_INFINITY, SIZE_OF_MINUS_INFINITY };

static const struct form {
    enum base_type type;
    enum layout layout;
    enum rdb_container container;
    unsigned version;
} forms[] = {
    [RDB_FORM_STRING] = {.type = BASE_TYPE_STRING, .layout = PLAIN},
    [FORM_LIST] = {.type = BASE_TYPE_LIST, .layout = PLAIN},
    [FORM_SET] = {.type = BASE_TYPE_SET, .layout = PLAIN},
    [3] = {.type = BASE_TYPE_ZSET, .layout = TEXT_SCORES},
    [FORM_HASH] = {.type = BASE_TYPE_HASH, .layout = PLAIN},
    [FORM_ZSET] = {.type = BASE_TYPE_ZSET, .layout = PLAIN},
    [10] = {.type = BASE_TYPE_LIST, .layout = PACKED, .container = RDB_ZIPLIST},
    [11] = {.type = BASE_TYPE_SET, .layout = PACKED, .container = RDB_INTSET},
    [12] = {.type = BASE_TYPE_ZSET, .layout = PACKED, .container = RDB_ZIPLIST},
    [13] = {.type = BASE_TYPE_HASH, .layout = PACKED, .container = RDB_ZIPLIST},
    [14] = {.type = BASE_TYPE_LIST, .layout = QUICKLIST, .container = RDB_ZIPLIST},
    [15] = {.type = BASE_TYPE_STREAM, .layout = STREAM, .version = 1},
    [16] = {.type = BASE_TYPE_HASH, .layout = PACKED, .container = RDB_LISTPACK},
    [17] = {.type = BASE_TYPE_ZSET, .layout = PACKED, .container = RDB_LISTPACK},
    [18] = {.type = BASE_TYPE_LIST, .layout = QUICKLIST_2, .container = RDB_LISTPACK},
    [FORM_STREAM] = {.type = BASE_TYPE_STREAM, .layout = STREAM, .version = 2},
    [20] = {.type = BASE_TYPE_SET, .layout = PACKED, .container = RDB_LISTPACK},
    [21] = {.type = BASE_TYPE_STREAM, .layout = STREAM, .version = 3},
    [22] = {.type = BASE_TYPE_HASH, .layout = FIELDS_EXPIRE},
    [23] = {.type = BASE_TYPE_HASH, .layout = FIELDS_EXPIRE},
    [24] = {.type = BASE_TYPE_HASH, .layout = FIELDS_EXPIRE},
    [25] = {.type = BASE_TYPE_HASH, .layout = FIELDS_EXPIRE},
    [26] = {.type = BASE_TYPE_STREAM, .layout = STREAM, .version = 4},
    [27] = {.type = BASE_TYPE_STREAM, .layout = STREAM, .version = 5},
};

enum base_type rdb_form_type(uint8_t form)
{
    return form < sizeof(forms) / sizeof(forms[0]) && forms[form].layout != UNKNOWN
               ? forms[form].type
               : BASE_TYPE_NONE;
}

/* ---- Reading ---- */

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

static double score_read(struct rdb_input *input, enum layout layout)
{
    if (layout == PLAIN) {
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

static void element_read(struct rdb_reader *reader, const struct form *form)
{
    struct collection_element element = {.name = rdb_string_read(reader->input, &reader->first)};
    if (form->type == BASE_TYPE_HASH)
        element.value = rdb_string_read(reader->input, &reader->second);
    else if (form->type == BASE_TYPE_ZSET)
        element.score = score_read(reader->input, form->layout);
    element_add(reader, element);
}

static void container_read(struct rdb_reader *reader, const struct form *form)
{
    struct rdb_packed packed =
        rdb_packed_open(form->container, rdb_string_read(reader->input, &reader->first));
    struct rdb_item name, second;
    while (rdb_input_is_ok(reader->input) && rdb_packed_next(&packed, &name)) {
        struct collection_element element = {.name = rdb_item_text(&name)};
        if (form->type == BASE_TYPE_HASH) {
            second = rdb_packed_take(&packed);
            element.value = rdb_item_text(&second);
        } else if (form->type == BASE_TYPE_ZSET) {
            second = rdb_packed_take(&packed);
            element.score = score_of(rdb_item_text(&second));
        }
        element_add(reader, element);
    }
    (void)rdb_input_expect(reader->input, rdb_input_is_ok(&packed.input));
}

static void elements_read(struct rdb_reader *reader, const struct form *form)
{
    struct rdb_input *input = reader->input;
    uint64_t count = form->layout == PACKED ? 1 : rdb_number_read(input);
    for (; count > 0 && rdb_input_is_ok(input); count--) {
        uint64_t node = form->layout == QUICKLIST_2 ? rdb_number_read(input)
                        : form->layout == PACKED || form->layout == QUICKLIST ? NODE_PACKED
                                                                              : NODE_SINGLE;
        if (node == NODE_SINGLE)
            element_read(reader, form);
        else if (rdb_input_expect(input, node == NODE_PACKED))
            container_read(reader, form);
    }
    (void)rdb_input_expect(input, collection_count(reader->collection) > 0);
}

void rdb_value_read(struct rdb_input *input, uint8_t form, struct collection *collection)
{
    enum base_type type = rdb_form_type(form);
    if (!rdb_input_expect(input, type != BASE_TYPE_NONE && type != BASE_TYPE_STRING) ||
        !rdb_input_require(input, forms[form].layout != FIELDS_EXPIRE, RDB_FIELDS_EXPIRE))
        return;
    struct base_builder empty = base_builder_empty(collection->config.allocator);
    struct rdb_reader reader = {input, collection, input->room, empty, empty};
    collection_start(collection, type);
    if (type == BASE_TYPE_STREAM)
        rdb_stream_read(&reader, forms[form].version);
    else
        elements_read(&reader, &forms[form]);
    (void)rdb_reader_has_room(&reader, 0);
    base_builder_fini(&reader.first);
    base_builder_fini(&reader.second);
}

/* ---- Writing ---- */

/* Redis chooses a compact encoding by itself when it loads a plain form. */
static void elements_write(struct collection *collection, struct base_builder *out)
{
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
    }
}

void rdb_value_write(struct collection *collection, struct base_builder *out)
{
    static const uint8_t form_of[] = {[BASE_TYPE_LIST] = FORM_LIST,
                                      [BASE_TYPE_SET] = FORM_SET,
                                      [BASE_TYPE_ZSET] = FORM_ZSET,
                                      [BASE_TYPE_HASH] = FORM_HASH,
                                      [BASE_TYPE_STREAM] = FORM_STREAM};
    enum base_type type = collection->head.type;
    TORC_ASSERT(type >= BASE_TYPE_LIST && type <= BASE_TYPE_STREAM);
    (void)collection_tree_want(collection_first_tree(collection), 0, UINT64_MAX);
    if (type == BASE_TYPE_STREAM)
        (void)collection_tree_want(collection_second_tree(collection), 0, UINT64_MAX);
    if (collection->trouble != TORC_OK)
        return;
    rdb_byte_write(out, form_of[type]);
    if (type == BASE_TYPE_STREAM)
        rdb_stream_write(collection, out);
    else
        elements_write(collection, out);
}
