/*
 * lib/collection/commands/hash -- commands that write the fields of a hash.
 */
#include "lib/base/decimal.h"
#include "lib/collection/commands/commands_int.h"

/* Returns the number of new fields. */
static uint64_t fields_put(struct collection_run *run, const char *name)
{
    uint64_t count = 0;
    if (run->arg_count % 2 != 0)
        return collection_fail_arity(run, name);
    struct collection *hash = collection_key_to_fill(run, 1, BASE_TYPE_HASH);
    for (size_t i = 2; hash != NULL && i < run->arg_count; i += 2)
        count += collection_field_put(hash, run->args[i], run->args[i + 1]);
    return count;
}

void collection_hset(struct collection_run *run)
{
    collection_reply_count(run, fields_put(run, "hset"));
}

void collection_hmset(struct collection_run *run)
{
    (void)fields_put(run, "hmset");
    collection_reply_ok(run);
}

void collection_hsetnx(struct collection_run *run)
{
    struct collection *hash = collection_key_to_fill(run, 1, BASE_TYPE_HASH);
    struct collection_element old;
    if (hash != NULL)
        collection_reply_integer(run, !collection_live_element_find(hash, run->args[2], &old) &&
                                          collection_field_put(hash, run->args[2], run->args[3]));
}

void collection_hstrlen(struct collection_run *run)
{
    struct collection *hash = collection_key(run, 1, BASE_TYPE_HASH);
    struct collection_element field;
    if (hash != NULL)
        collection_reply_count(
            run, collection_live_element_find(hash, run->args[2], &field) ? field.value.size : 0);
}

/* An absent field counts as 0. */
static struct base_bytes number_of(struct collection *hash, struct base_bytes name)
{
    struct collection_element field;
    return collection_live_element_find(hash, name, &field) ? field.value : base_bytes_text("0");
}

void collection_hincrby(struct collection_run *run)
{
    char text[BASE_NUMBER_SIZE_MAX];
    int64_t increment, number;
    if (!collection_integer(run, 3, &increment))
        return;
    struct collection *hash = collection_key_to_fill(run, 1, BASE_TYPE_HASH);
    if (hash == NULL)
        return;
    if (!base_number_read(number_of(hash, run->args[2]), &number)) {
        (void)collection_fail(run, "ERR hash value is not an integer");
    } else if (increment > 0 ? number > INT64_MAX - increment : number < INT64_MIN - increment) {
        (void)collection_fail(run, "ERR increment or decrement would overflow");
    } else {
        number += increment;
        (void)collection_field_update(hash, run->args[2],
                                      base_bytes_of(text, base_number_write(number, text)));
        collection_reply_integer(run, number);
    }
}

static bool is_infinity(struct base_bytes text)
{
    size_t sign = text.size > 0 && (text.data[0] == '+' || text.data[0] == '-');
    struct base_bytes word = sign ? base_bytes_of(text.data + 1, text.size - 1) : text;
    return base_word_is(word, "inf") || base_word_is(word, "infinity");
}

/* The sum is exact, as that of INCRBYFLOAT. */
void collection_hincrbyfloat(struct collection_run *run)
{
    struct base_decimal increment, number, sum;
    uint8_t text[BASE_DECIMAL_TEXT_MAX];
    if (!base_decimal_read(run->args[3], &increment)) {
        (void)collection_fail(run, is_infinity(run->args[3]) ? "ERR value is NaN or Infinity"
                                                             : COLLECTION_NO_FLOAT);
        return;
    }
    struct collection *hash = collection_key_to_fill(run, 1, BASE_TYPE_HASH);
    if (hash == NULL)
        return;
    struct base_bytes old = number_of(hash, run->args[2]);
    bool is_number = base_decimal_read(old, &number);
    size_t size = is_number && base_decimal_add(&number, &increment, &sum)
                      ? base_decimal_write(&sum, text)
                      : 0;
    if (size == 0) {
        (void)collection_fail(run, is_number || is_infinity(old)
                                       ? "ERR increment would produce NaN or Infinity"
                                       : "ERR hash value is not a float");
        return;
    }
    (void)collection_field_update(hash, run->args[2], base_bytes_of(text, size));
    collection_reply_bulk(run, base_bytes_of(text, size));
}
