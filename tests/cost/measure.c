#include "tests/cost/measure.h"

#include <stdio.h>
#include <stdlib.h>

#include "router/resp/reply.h"
#include "tests/cost/bounds.h"
#include "tests/cost/cluster.h"
#include "tests/cost/disk.h"
#include "tests/cost/world.h"

enum { SLOW_DISK_MS = 6 };

/* An element of 72 bytes is too large for a flat hash, and 25 of them fill a page. */
static const struct cost_sizes small = {
    .elements = 12, .element_size = 72, .keys = 12, .arguments = 2, .repetitions = 2};

struct cost_sizes cost_case_sizes(const struct cost_case *of, bool is_large)
{
    struct cost_sizes sizes = small;
    uint32_t factor = is_large ? 10 : 1, n = (of->row->n != 0 ? of->row->n : 30) * factor;
    sizes.repetitions =
        of->mode == COST_ALONE || cost_axis_key(of->axis) != NULL ? 1 : small.repetitions;
    sizes.key = cost_axis_key(of->axis);
    /* Many arguments or commands meet many pages, unless each command reads all pages anyway. */
    if (of->axis == COST_ARGUMENTS ||
        (of->axis == COST_REPETITIONS && !cost_row_reads_all(of->row, of->command)))
        sizes.elements = sizes.keys = 3000;
    if (of->axis == COST_ELEMENTS || of->axis == COST_COLLECTION) {
        sizes.elements = 300 * factor;
        sizes.keys = 300;
    }
    sizes.element_size = of->axis == COST_ELEMENT_SIZE ? 3000 * factor : sizes.element_size;
    sizes.element_size = of->row->is_scattered ? 1100 : sizes.element_size;
    sizes.string_size = of->axis == COST_STRING ? 300000 * factor : 25 * sizes.element_size;
    sizes.pieces = of->axis == COST_LONG_STRING ? 100 * factor : 0;
    sizes.keys = of->axis == COST_KEYS ? 300 * factor : sizes.keys;
    if (of->axis == COST_KEYS && of->mode == COST_PIPELINED && of->row->starts_purge)
        sizes.keys *= 10;
    sizes.waiters = of->axis == COST_WAITERS ? 30 * factor : 0;
    sizes.arguments = of->axis == COST_ARGUMENTS ? n : sizes.arguments;
    sizes.repetitions = of->axis == COST_REPETITIONS ? n : sizes.repetitions;
    return sizes;
}

/* ---- Scripts ---- */

struct script {
    struct base_builder keys, arguments; /* In RESP. */
    size_t key_count, argument_count;
};

static void count_append(struct base_builder *out, size_t count)
{
    char text[24];
    snprintf(text, sizeof(text), "%zu", count);
    router_reply_bulk_text(out, text);
}

/* The script declares a key again for each command that names it. */
static void script_add(void *context, const struct base_bytes *words, size_t count)
{
    struct script *script = context;
    struct router_key_words keys = cost_command_keys(words, count);
    for (size_t i = 0; i < keys.count; i++)
        router_reply_bulk(&script->keys, words[router_key_word(keys, i)]);
    count_append(&script->arguments, count);
    for (size_t i = 0; i < count; i++)
        router_reply_bulk(&script->arguments, words[i]);
    script->key_count += keys.count;
    script->argument_count += 1 + count;
}

static void script_append(const char *line, const struct cost_sizes *sizes,
                          struct base_builder *out)
{
    struct base_builder empty = base_builder_empty(base_allocator_system());
    struct script script = {.keys = empty, .arguments = empty};
    cost_line_expand(line, sizes, script_add, &script);
    router_reply_array(out, 3 + script.key_count + script.argument_count);
    router_reply_bulk_text(out, "EVAL");
    router_reply_bulk_text(out, cost_script);
    count_append(out, script.key_count);
    base_builder_append(out, base_builder_bytes(&script.keys));
    base_builder_append(out, base_builder_bytes(&script.arguments));
    base_builder_fini(&script.keys);
    base_builder_fini(&script.arguments);
}

/* ---- Measuring ---- */

static void before_run(const struct cost_case *of, struct cost_sizes sizes)
{
    sizes.repetitions = 1;
    sizes.key = NULL;
    struct base_bytes replies = cost_world_ask(of->row->before, &sizes);
    char *end;
    cost_payload.size = 0;
    if (replies.data[0] == '$') {
        size_t size = strtoul((const char *)replies.data + 1, &end, 10);
        base_builder_append(&cost_payload, base_bytes_of(end + 2, size));
    }
    if (of->is_cold)
        cost_cluster_evict();
}

void cost_case_measure(const struct cost_case *of, const struct cost_sizes *sizes,
                       struct cost_result *ret_result)
{
    struct base_builder commands = base_builder_empty(base_allocator_system());
    if (of->row->before != NULL)
        before_run(of, *sizes);
    if (of->is_cold)
        cost_disk_go_cold(of->row->is_scattered ? SLOW_DISK_MS : 1);
    if (of->mode == COST_IN_MULTI)
        base_builder_text(&commands, "MULTI\r\n");
    if (of->mode == COST_IN_SCRIPT)
        script_append(of->row->line, sizes, &commands);
    else
        cost_line_expand(of->row->line, sizes, cost_command_append, &commands);
    if (of->mode == COST_IN_MULTI)
        base_builder_text(&commands, "EXEC\r\n");

    cost_counts = (struct cost_counts){0};
    struct base_bytes error = cost_replies_error(cost_cluster_ask(base_builder_bytes(&commands)));
    *ret_result = (struct cost_result){.counts = cost_counts, .is_measured = true};
    if (error.size > 0)
        snprintf(ret_result->error, sizeof(ret_result->error), "%.*s", (int)error.size, error.data);
    base_builder_fini(&commands);
}
