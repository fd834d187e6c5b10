/*
 * router/rdb/skip -- passes over values without keeping them, also over those that torc cannot hold. It looks into
 * no string, so its memory does not depend on the value. stream.c has the layout of streams. The others are:
 *
 *     a module's value   the module's id, then numbers that say what follows, each with that, up to a 0
 *     an array           count, 1 and a cursor or else 0, then for each element its index, a tag, its value
 */
#include "router/rdb/value_int.h"
#include "router/rdb/window.h"

enum { MODULE_END, MODULE_SIGNED, MODULE_UNSIGNED, MODULE_FLOAT, MODULE_DOUBLE, MODULE_STRING };
enum { TAG_STRING, TAG_INTEGER, TAG_DOUBLE, TAG_SHORT_STRING };

/* Each letter stands for one thing: n a number, s a string, t a time or a double, i a raw id. */
static void things_skip(struct rdb_input *input, const char *letters)
{
    for (; *letters != '\0'; letters++) {
        if (*letters == 'n')
            (void)rdb_number_read(input);
        else if (*letters == 's')
            rdb_string_skip(input);
        else
            rdb_bytes_skip(input, *letters == 't' ? RDB_TIME_SIZE : RDB_ID_SIZE);
    }
}

/* Skips a count, and so many times the things. */
static void rows_skip(struct rdb_input *input, const char *letters)
{
    for (uint64_t left = rdb_number_read(input); left > 0 && rdb_input_is_ok(input); left--)
        things_skip(input, letters);
}

void rdb_module_fields_skip(struct rdb_input *input)
{
    for (uint64_t kind; (kind = rdb_number_read(input)) != MODULE_END;) {
        if (kind == MODULE_FLOAT)
            rdb_bytes_skip(input, sizeof(float));
        else if (rdb_input_expect(input, kind <= MODULE_STRING))
            things_skip(input, kind == MODULE_DOUBLE ? "t" : kind == MODULE_STRING ? "s" : "n");
    }
}

void rdb_array_skip(struct rdb_input *input)
{
    uint64_t count = rdb_number_read(input);
    things_skip(input, rdb_number_read(input) != 0 ? "n" : "");
    for (; count > 0 && rdb_input_is_ok(input); count--) {
        things_skip(input, "n");
        uint64_t tag = rdb_number_read(input);
        if (rdb_input_expect(input, tag <= TAG_SHORT_STRING))
            things_skip(input, tag == TAG_INTEGER || tag == TAG_DOUBLE ? "t" : "s");
    }
}

static void stream_skip(struct rdb_input *input, unsigned version)
{
    rows_skip(input, "ss");
    things_skip(input, version >= 2 ? "nnnnnnnn" : "nnn");
    for (uint64_t groups = rdb_number_read(input); groups > 0 && rdb_input_is_ok(input); groups--) {
        things_skip(input, version >= 2 ? "snnn" : "snn");
        rows_skip(input, "itn");
        for (uint64_t left = rdb_number_read(input); left > 0 && rdb_input_is_ok(input); left--) {
            things_skip(input, version >= 3 ? "stt" : "st");
            rows_skip(input, "i");
        }
        if (version >= 5)
            rows_skip(input, "i");
    }
    if (version < 4)
        return;
    things_skip(input, "nn");
    for (uint64_t left = rdb_number_read(input); left > 0 && rdb_input_is_ok(input); left--) {
        things_skip(input, "s");
        rows_skip(input, "snn");
    }
    things_skip(input, "nn");
}

void rdb_value_skip(struct rdb_input *input, unsigned number)
{
    const struct rdb_form *form = rdb_form_find(number);
    things_skip(input, form->has_first_time ? "t" : "");
    if (form->layout == RDB_STREAM) {
        stream_skip(input, form->version);
    } else if (form->layout == RDB_PACKED || form->type == BASE_TYPE_STRING) {
        rdb_string_skip(input);
    } else if (form->times != RDB_UNTIMED) {
        rows_skip(input, form->times == RDB_TIMES_BEHIND ? "sst" : "nss");
    } else if (form->layout == RDB_TEXT_SCORES) {
        for (uint64_t left = rdb_number_read(input); left > 0 && rdb_input_is_ok(input); left--) {
            rdb_string_skip(input);
            (void)rdb_score_read(input, form->layout);
        }
    } else {
        rows_skip(input, form->layout == RDB_QUICKLIST_2 ? "ns"
                         : form->type == BASE_TYPE_HASH  ? "ss"
                         : form->type == BASE_TYPE_ZSET  ? "st"
                                                         : "s");
    }
}
