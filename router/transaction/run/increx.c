/*
 * router/transaction/run/increx -- INCREX adds to a number within bounds, and sets its expiry.
 *
 * Integers are added as exact decimals too. Their bounds are those of 64 bits unless the command has others, so
 * an overflow needs no case of its own.
 */
#include "lib/base/decimal.h"
#include "lib/base/number.h"
#include "lib/base/word.h"
#include "lib/wire/replies.h"
#include "router/command/handlers.h"
#include "router/command/key/plan.h"
#include "router/resp/reply.h"
#include "router/transaction/state/batch.h"

/* The options. Each may come once. */
enum { BY = 1, SATURATE = 2, LBOUND = 4, UBOUND = 8, EXPIRY = 16, PERSIST = 32, ENX = 64 };

struct bound {
    struct base_bytes word;
    int infinity; /* -1 or 1: the bound is infinite, and has no `number`. */
    struct base_decimal number;
};

struct increx {
    struct router_planning planning; /* Only for its words and its error. */
    unsigned options;
    bool is_float;
    struct base_decimal increment;
    struct bound lower, upper;
    int unit;
    struct base_bytes time;
    struct wire_op put; /* Has the expiry of the options. */
};

/* A decimal as it is stored and replied. */
struct text {
    size_t size; /* 0: the number is too large. */
    uint8_t bytes[BASE_DECIMAL_TEXT_MAX];
};

static bool fail(struct increx *increx, const char *error)
{
    return router_planning_fail(&increx->planning, error);
}

static bool number_read(struct increx *increx, struct base_bytes word, const char *name,
                        struct base_decimal *ret_number)
{
    int64_t integer;
    if ((increx->is_float || base_number_read(word, &integer)) &&
        base_decimal_read(word, ret_number))
        return true;
    base_builder_format(increx->planning.error, "ERR %s is not %s", name,
                        increx->is_float ? "a valid float" : "an integer or out of range");
    return false;
}

/* ---- The words. A function that returns false has appended the error. ---- */

/* Returns 0 for a word that is no option. */
static unsigned option_of(struct base_bytes word)
{
    static const struct {
        char name[9];
        unsigned option;
    } names[] = {{"BYINT", BY},      {"BYFLOAT", BY},    {"SATURATE", SATURATE},
                 {"LBOUND", LBOUND}, {"UBOUND", UBOUND}, {"PERSIST", PERSIST},
                 {"ENX", ENX}};
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        if (base_word_is(word, names[i].name))
            return names[i].option;
    }
    return router_expiry_unit(word) >= 0 ? EXPIRY : 0;
}

static bool increment_read(struct increx *increx, struct base_bytes word)
{
    if (increx->is_float && base_decimal_is_infinite(word))
        return fail(increx, "ERR BYFLOAT increment cannot be Infinity");
    return number_read(increx, word, "Increment", &increx->increment);
}

static bool options_read(struct increx *increx)
{
    const struct base_bytes *args = increx->planning.args;
    for (size_t i = 2; i < increx->planning.arg_count; i++) {
        unsigned option = option_of(args[i]), all = increx->options | option;
        bool has_value = (option & (BY | LBOUND | UBOUND | EXPIRY)) != 0;
        if (all == increx->options || (has_value && i + 1 == increx->planning.arg_count) ||
            ((all & PERSIST) != 0 && (all & (EXPIRY | ENX)) != 0))
            return fail(increx, "ERR syntax error");
        increx->options = all;
        if (option == BY) {
            increx->is_float = base_word_is(args[i], "BYFLOAT");
            if (!increment_read(increx, args[i + 1]))
                return false;
        } else if (option == EXPIRY) {
            increx->unit = router_expiry_unit(args[i]);
            increx->time = args[i + 1];
        } else if (has_value) {
            (option == LBOUND ? &increx->lower : &increx->upper)->word = args[i + 1];
        }
        i += has_value;
    }
    return (increx->options & BY) != 0 || increment_read(increx, base_bytes_text("1"));
}

static bool bound_read(struct increx *increx, struct bound *bound, const char *name)
{
    if (!increx->is_float || !base_decimal_is_infinite(bound->word))
        return number_read(increx, bound->word, name, &bound->number);
    bound->infinity = bound->word.data[0] == '-' ? -1 : 1;
    return true;
}

static bool words_read(struct increx *increx)
{
    struct bound *lower = &increx->lower, *upper = &increx->upper;
    if (!options_read(increx))
        return false;
    if ((increx->options & LBOUND) == 0)
        lower->word = base_bytes_text(increx->is_float ? "-inf" : "-9223372036854775808");
    if ((increx->options & UBOUND) == 0)
        upper->word = base_bytes_text(increx->is_float ? "inf" : "9223372036854775807");
    if (!bound_read(increx, lower, "LBOUND") || !bound_read(increx, upper, "UBOUND"))
        return false;
    if (lower->infinity > 0 || upper->infinity < 0 ||
        (lower->infinity == 0 && upper->infinity == 0 &&
         base_decimal_compare(&lower->number, &upper->number) > 0))
        return fail(increx, "ERR LBOUND can't be greater than UBOUND");
    if ((increx->options & (ENX | EXPIRY)) == ENX)
        return fail(increx, "ERR ENX flag requires an expiration");
    increx->put.expiry_mode =
        (increx->options & PERSIST) != 0 ? WIRE_EXPIRY_NONE : WIRE_EXPIRY_KEEP;
    return (increx->options & EXPIRY) == 0 ||
           router_planning_expiry(&increx->planning, increx->unit, increx->time, &increx->put);
}

/* ---- Adding ---- */

static bool old_read(struct increx *increx, const struct wire_result *found,
                     struct base_decimal *ret_old)
{
    struct base_bytes text = found->kind == WIRE_RESULT_BYTES ? found->bytes : base_bytes_text("0");
    if (found->kind == WIRE_RESULT_ERROR) {
        router_key_error(increx->planning.command, found->error, increx->planning.error);
        return false;
    }
    if (increx->is_float && base_decimal_is_infinite(text))
        return fail(increx, "ERR value cannot be Infinity");
    return number_read(increx, text, "value", ret_old);
}

/* Returns the bound that the sum has passed, or NULL. A sum that is too large has passed that of its sign. */
static const struct bound *sum_make(const struct increx *increx, const struct base_decimal *old,
                                    struct base_decimal *ret_sum)
{
    const struct bound *lower = &increx->lower, *upper = &increx->upper;
    if (!base_decimal_add(old, &increx->increment, ret_sum))
        return old->negative ? lower : upper;
    if (lower->infinity == 0 && base_decimal_compare(ret_sum, &lower->number) < 0)
        return lower;
    return upper->infinity == 0 && base_decimal_compare(ret_sum, &upper->number) > 0 ? upper : NULL;
}

static struct base_bytes bytes_of(const struct text *text)
{
    return base_bytes_of(text->bytes, text->size);
}

/* Writes the new number, and its difference from the old one. */
static bool texts_write(struct increx *increx, const struct base_decimal *old,
                        const struct base_decimal *now, struct text ret_texts[2])
{
    struct base_decimal negated = *old, applied;
    int64_t integer;
    negated.negative = !old->negative;
    bool fits = base_decimal_add(now, &negated, &applied);
    ret_texts[0].size = base_decimal_write(now, ret_texts[0].bytes);
    ret_texts[1].size = fits ? base_decimal_write(&applied, ret_texts[1].bytes) : 0;
    if (ret_texts[0].size == 0 || ret_texts[1].size == 0)
        return fail(increx, "ERR applied increment would be Infinity");
    return increx->is_float || base_number_read(bytes_of(&ret_texts[1]), &integer) ||
           fail(increx, "ERR applied increment would overflow");
}

static bool value_store(struct router_batch *batch, struct increx *increx,
                        const struct router_row *row, struct base_bytes value)
{
    struct wire_op put = increx->put;
    bool had_expiry = row->now.live && row->now.expiry_ms != 0;
    if (value.size > batch->limits.value_size_max)
        return fail(increx, WIRE_REPLY(LARGE_RESULT));
    if ((increx->options & ENX) != 0 && had_expiry)
        put = (struct wire_op){.type = WIRE_OP_PUT, .expiry_mode = WIRE_EXPIRY_KEEP};
    put.value = value;
    (void)router_batch_run(batch, row, put);
    batch->has_set_expiry = put.expiry_mode >= WIRE_EXPIRY_RELATIVE;
    batch->has_removed_expiry = had_expiry && put.expiry_mode == WIRE_EXPIRY_NONE;
    return true;
}

static void texts_reply(const struct router_execution *execution, bool is_float,
                        const struct text texts[2])
{
    router_reply_array(execution->out, 2);
    for (size_t i = 0; i < 2; i++) {
        if (is_float && execution->protocol == ROUTER_PROTOCOL_2)
            router_reply_bulk(execution->out, bytes_of(&texts[i]));
        else
            base_builder_format(execution->out, "%c%.*s\r\n", is_float ? ',' : ':',
                                (int)texts[i].size, (const char *)texts[i].bytes);
    }
}

/* Also returns true if the batch has to read the key first. */
static bool increment_run(const struct router_execution *execution, struct increx *increx)
{
    const struct router_statement *statement = execution->statement;
    struct router_batch *batch = execution->batch;
    struct base_decimal old, sum;
    struct text texts[2];
    struct router_row *row =
        router_batch_row(batch, statement->database, statement->args[1], ROUTER_DEPTH_VALUE);
    if (row == NULL) {
        base_builder_format(increx->planning.error, WIRE_REPLY(LARGE_KEY), statement->args[1].size,
                            (unsigned)batch->limits.key_size_max);
        return false;
    }
    increx->put.key = row->key;
    router_workspace_want_for(&batch->space, &increx->put);
    if (batch->space.wanted != NULL)
        return true;
    if (!old_read(increx, router_batch_run(batch, row, (struct wire_op){.type = WIRE_OP_GET}),
                  &old))
        return false;
    const struct bound *passed = sum_make(increx, &old, &sum);
    bool applies = passed == NULL || (increx->options & SATURATE) != 0;
    if (applies && passed != NULL && passed->infinity != 0)
        return fail(increx, "ERR applied increment would be Infinity");
    const struct base_decimal *now = passed == NULL ? &sum : applies ? &passed->number : &old;
    if (!texts_write(increx, &old, now, texts) ||
        (applies && !value_store(batch, increx, row, bytes_of(&texts[0]))))
        return false;
    texts_reply(execution, increx->is_float, texts);
    return true;
}

void router_atomic_increx(const struct router_execution *execution)
{
    const struct router_statement *statement = execution->statement;
    struct base_builder error = base_builder_empty(execution->batch->router->allocator);
    struct increx increx = {.planning = {.command = statement->command,
                                         .args = statement->args,
                                         .arg_count = statement->arg_count,
                                         .error = &error},
                            .put.type = WIRE_OP_PUT};
    if (!words_read(&increx) || !increment_run(execution, &increx))
        router_reply_error_bytes(execution->out, base_builder_bytes(&error));
    base_builder_fini(&error);
}
