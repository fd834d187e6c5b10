#include "router/command/computed/lcs.h"

#include "lib/base/number.h"
#include "lib/base/word.h"
#include "lib/wire/replies.h"
#include "router/command/computation.h"
#include "router/command/handlers.h"
#include "router/command/key/plan.h"
#include "router/resp/reply.h"

struct options {
    bool length, ranges; /* Reply the length, or the ranges that match, in place of the bytes. */
    bool with_size;      /* Also reply the size of each range. */
    int64_t size_min;    /* Leave shorter ranges out. */
};

/* Returns what is wrong with the words; NULL: nothing. */
static const char *options_read(const struct base_bytes *args, size_t arg_count,
                                struct options *options)
{
    *options = (struct options){0};
    for (size_t i = 3; i < arg_count; i++) {
        if (base_word_is(args[i], "IDX")) {
            options->ranges = true;
        } else if (base_word_is(args[i], "LEN")) {
            options->length = true;
        } else if (base_word_is(args[i], "WITHMATCHLEN")) {
            options->with_size = true;
        } else if (base_word_is(args[i], "MINMATCHLEN") && i + 1 < arg_count) {
            if (!base_number_read(args[++i], &options->size_min))
                return "ERR value is not an integer or out of range";
        } else {
            return "ERR syntax error";
        }
    }
    if (options->ranges && options->length)
        return "ERR If you want both the length and indexes, please just use IDX.";
    return NULL;
}

bool router_lcs_check(const struct base_bytes *args, size_t arg_count, struct base_builder *error)
{
    struct options options;
    const char *text = options_read(args, arg_count, &options);
    if (text != NULL)
        base_builder_text(error, text);
    return text == NULL;
}

/* ---- The table of lengths ---- */

/*
 * Cell (i, j) has the length of the subsequence for the first i bytes of `a` and the first j of
 * `b`. Only one row is kept in memory. For the others one bit for each cell is enough to trace the
 * subsequence back from the ends of the values.
 */
struct table {
    struct base_bytes a, b;
    uint32_t *row;
    /* A bit for each cell. 1: trace back to the row above; 0: to the cell on the left. */
    uint8_t *up;
    size_t row_size, up_size;
    uint32_t length;
};

static bool goes_up(const struct table *table, size_t i, size_t j)
{
    size_t cell = (i - 1) * table->b.size + (j - 1);
    return (table->up[cell / 8] >> cell % 8 & 1) != 0;
}

static void row_fill(struct table *table, size_t i)
{
    uint32_t *row = table->row;
    uint32_t diagonal = 0; /* The cell above and to the left. */
    size_t cell = (i - 1) * table->b.size;
    for (size_t j = 1; j <= table->b.size; j++, cell++) {
        uint32_t above = row[j], left = row[j - 1];
        bool equal = table->a.data[i - 1] == table->b.data[j - 1];
        bool up = above > left;
        row[j] = equal ? diagonal + 1 : up ? above : left;
        table->up[cell / 8] |= (uint8_t)(up << cell % 8);
        diagonal = above;
    }
}

static void table_fill(struct table *table, const struct base_allocator *allocator)
{
    table->row_size = (table->b.size + 1) * sizeof(*table->row);
    table->up_size = table->a.size * table->b.size / 8 + 1;
    table->row = base_alloc_zero(allocator, table->row_size);
    table->up = base_alloc_zero(allocator, table->up_size);
    for (size_t i = 1; i <= table->a.size; i++)
        row_fill(table, i);
    table->length = table->row[table->b.size];
}

static void table_free(struct table *table, const struct base_allocator *allocator)
{
    base_free(allocator, table->row, table->row_size);
    base_free(allocator, table->up, table->up_size);
}

/* ---- Tracing back from the ends of the values ---- */

struct trace {
    const struct options *options;
    uint8_t *common;              /* Gets the bytes of the subsequence. NULL: not wanted. */
    struct base_builder *matches; /* Gets the ranges, as parts of the reply. */
    size_t match_count;
    size_t a_first, b_first, size; /* The range so far; size 0: none. */
};

static void range_end(struct trace *trace)
{
    int64_t size = (int64_t)trace->size;
    if (size > 0 && trace->options->ranges && size >= trace->options->size_min) {
        router_reply_array(trace->matches, trace->options->with_size ? 3 : 2);
        router_reply_array(trace->matches, 2);
        router_reply_integer(trace->matches, (int64_t)trace->a_first);
        router_reply_integer(trace->matches, (int64_t)trace->a_first + size - 1);
        router_reply_array(trace->matches, 2);
        router_reply_integer(trace->matches, (int64_t)trace->b_first);
        router_reply_integer(trace->matches, (int64_t)trace->b_first + size - 1);
        if (trace->options->with_size)
            router_reply_integer(trace->matches, size);
        trace->match_count++;
    }
    trace->size = 0;
}

static void trace_back(const struct table *table, struct trace *trace)
{
    size_t i = table->a.size, j = table->b.size, left = table->length;
    while (i > 0 && j > 0) {
        if (table->a.data[i - 1] == table->b.data[j - 1]) {
            if (trace->common != NULL)
                trace->common[--left] = table->a.data[i - 1];
            trace->a_first = --i;
            trace->b_first = --j;
            trace->size++;
            continue;
        }
        range_end(trace);
        if (goes_up(table, i, j))
            i--;
        else
            j--;
    }
    range_end(trace);
}

static void reply_ranges(const struct table *table, const struct options *options,
                         unsigned protocol, struct base_builder *out)
{
    struct base_builder matches = base_builder_empty(out->allocator);
    struct trace trace = {.options = options, .matches = &matches};
    trace_back(table, &trace);
    router_reply_map(out, protocol, 2);
    router_reply_bulk_text(out, "matches");
    router_reply_array(out, trace.match_count);
    base_builder_append(out, base_builder_bytes(&matches));
    router_reply_bulk_text(out, "len");
    router_reply_integer(out, table->length);
    base_builder_fini(&matches);
}

static void reply_common(const struct table *table, const struct options *options,
                         struct base_builder *out)
{
    struct base_builder common = base_builder_empty(out->allocator);
    struct trace trace = {.options = options};
    if (table->length > 0)
        trace.common = base_builder_grow(&common, table->length);
    trace_back(table, &trace);
    router_reply_bulk(out, base_builder_bytes(&common));
    base_builder_fini(&common);
}

void router_lcs_reply(const struct base_bytes *args, size_t arg_count, struct base_bytes a,
                      struct base_bytes b, unsigned protocol, struct base_builder *out)
{
    struct options options;
    struct table table = {.a = a, .b = b};
    options_read(args, arg_count, &options);
    if ((uint64_t)a.size * b.size > ROUTER_LCS_PRODUCT_MAX) {
        ROUTER_REPLY_ERROR_FORMAT(out, WIRE_REPLY(LONG_LCS), a.size, b.size,
                                  (unsigned)ROUTER_LCS_PRODUCT_MAX);
        return;
    }
    if (a.size == 0 || b.size == 0)
        table.a.size = table.b.size = 0;
    table_fill(&table, out->allocator);
    if (options.ranges)
        reply_ranges(&table, &options, protocol, out);
    else if (options.length)
        router_reply_integer(out, table.length);
    else
        reply_common(&table, &options, out);
    table_free(&table, out->allocator);
}

/* ---- The command ---- */

static bool plan(struct router_planning *planning)
{
    return router_lcs_check(planning->args, planning->arg_count, planning->error) &&
           router_planning_simple(planning, WIRE_OP_GET, NULL);
}

static void take(struct router_computing *computing, size_t source, struct base_bytes value)
{
    base_builder_append(source == 0 ? &computing->value : &computing->second, value);
}

static enum router_computed compute(struct router_computing *computing)
{
    router_lcs_reply(computing->args, computing->arg_count, base_builder_bytes(&computing->value),
                     base_builder_bytes(&computing->second), computing->protocol,
                     &computing->reply);
    computing->work = computing->value.size * computing->second.size;
    return ROUTER_COMPUTED_REPLY;
}

const struct router_computation router_lcs = {
    .plan = plan,
    .take = take,
    .compute = compute,
    .type_error = "ERR The specified keys must contain string values"};
