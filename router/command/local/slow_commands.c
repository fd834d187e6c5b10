/*
 * router/command/local/slow_commands -- SLOWLOG, COMMANDLOG and LATENCY show how long commands have taken.
 */
#include "lib/base/number.h"
#include "lib/base/word.h"
#include "router/command/handlers.h"
#include "router/command/local/local.h"
#include "router/resp/reply.h"

enum { GET_COUNT_PRESET = 10 };

/* ---- SLOWLOG ---- */

/* `wanted` -1: all entries. */
static void entries_reply(struct router_local *local, int64_t wanted, bool with_causes)
{
    const struct router_slowlog *slowlog = &local->router->command_state->slowlog;
    size_t count = router_local_log_begin(local, slowlog->count,
                                          base_earlier((uint64_t)wanted, slowlog->entries_max));
    if (local->part != NULL)
        local->part->next_id = slowlog->next_id;
    for (size_t i = 0; i < count; i++) {
        const struct router_slowlog_entry *entry = router_slowlog_at(slowlog, i);
        router_local_log_entry(local, entry->unix_us);
        router_slowlog_reply(entry, with_causes ? local->connection->protocol : 0, local->out);
    }
}

void router_local_slowlog_get(struct router_local *local)
{
    int64_t count = GET_COUNT_PRESET;
    bool with_causes =
        local->arg_count > 2 && base_word_is(local->args[local->arg_count - 1], "withcauses");
    size_t arg_count = local->arg_count - with_causes;
    if (arg_count > 3)
        router_local_fail_subcommand(local, "SLOWLOG");
    else if (arg_count == 3 && (!base_number_read(local->args[2], &count) || count < -1))
        router_local_fail(local, "ERR count should be greater than or equal to -1");
    else
        entries_reply(local, count, with_causes);
}

void router_local_slowlog_len(struct router_local *local)
{
    const struct router_slowlog *slowlog = &local->router->command_state->slowlog;
    if (local->part != NULL)
        local->part->limit = slowlog->entries_max;
    router_reply_integer(local->out, (int64_t)slowlog->count);
}

void router_local_slowlog_reset(struct router_local *local)
{
    router_slowlog_clear(&local->router->command_state->slowlog);
    local->router->command_state->slowest = (struct router_slowest){0};
    router_local_ok(local);
}

/* ---- COMMANDLOG. Its type SLOW is the SLOWLOG, and its other logs are always empty. ---- */

/* Reads the last word. False: the error was replied. */
static bool type_read(struct router_local *local, bool *ret_is_slow)
{
    struct base_bytes word = local->args[local->arg_count - 1];
    *ret_is_slow = base_word_is(word, "slow");
    if (*ret_is_slow || base_word_is(word, "large-request") || base_word_is(word, "large-reply"))
        return true;
    router_local_fail(local,
                      "ERR type should be one of the following: slow, large-request, large-reply");
    return false;
}

void router_local_commandlog_get(struct router_local *local)
{
    int64_t count;
    bool is_slow;
    if (!base_number_read(local->args[2], &count) || count < -1)
        router_local_fail(local, "ERR count should be greater than or equal to -1");
    else if (type_read(local, &is_slow))
        entries_reply(local, is_slow ? count : 0, false /* with_causes */);
}

void router_local_commandlog_len(struct router_local *local)
{
    bool is_slow;
    if (!type_read(local, &is_slow))
        return;
    if (is_slow)
        router_local_slowlog_len(local);
    else
        router_reply_integer(local->out, 0);
}

void router_local_commandlog_reset(struct router_local *local)
{
    bool is_slow;
    if (type_read(local, &is_slow))
        (is_slow ? router_local_slowlog_reset : router_local_ok)(local);
}

/* ---- LATENCY HISTOGRAM ---- */

/* Writes the histogram of a command, and returns 1. Returns 0 if the command was never run. Without
 * `out` it writes nothing. The counts are cumulative, and empty buckets are left out. */
static size_t histogram(const struct router_local *local, size_t place, struct base_builder *out)
{
    const uint64_t *counts = local->router->command_state->latency.counts[place];
    unsigned protocol = local->connection->protocol;
    uint64_t calls = 0, sum = 0;
    size_t used = 0;
    for (size_t i = 0; i < ROUTER_LATENCY_BUCKETS; i++) {
        used += counts[i] > 0;
        calls += counts[i];
    }
    if (used == 0 || out == NULL)
        return used > 0;
    router_reply_bulk_text(out, router_table(local->router)->rows[place].name);
    router_reply_map(out, protocol, 2);
    router_reply_bulk_text(out, "calls");
    router_reply_integer(out, (int64_t)calls);
    router_reply_bulk_text(out, "histogram_usec");
    router_reply_map(out, protocol, used);
    for (size_t i = 0; i < ROUTER_LATENCY_BUCKETS; i++) {
        sum += counts[i];
        if (counts[i] == 0)
            continue;
        router_reply_integer(out, (int64_t)router_latency_bucket_us(i));
        router_reply_integer(out, (int64_t)sum);
    }
    return 1;
}

/* Writes the histograms of the named commands with their subcommands, or of all commands without
 * names. Returns the number of histograms. Without `out` it only counts them. */
static size_t histograms(const struct router_local *local, struct base_builder *out)
{
    const struct router_command_table *table = router_table(local->router);
    size_t count = 0;
    for (size_t i = 2; i < local->arg_count; i++) {
        const struct router_command *command = router_command_find_full(table, local->args[i]);
        if (command == NULL)
            continue;
        size_t place = router_command_place(table, command),
               subs = router_command_sub_count(command);
        for (size_t j = 0; j <= subs; j++)
            count += histogram(local, place + j, out);
    }
    for (size_t i = 0; local->arg_count == 2 && i < table->count; i++)
        count += histogram(local, i, out);
    return count;
}

void router_local_latency_histogram(struct router_local *local)
{
    if (!router_local_names(local))
        return;
    router_reply_map(local->out, local->connection->protocol, histograms(local, NULL));
    histograms(local, local->out);
}

/* ---- The latency monitor of Redis: the router has none ---- */

/* LATENCY LATEST and LATENCY HISTORY. */
void router_local_latency_latest(struct router_local *local)
{
    router_reply_array(local->out, 0);
}

void router_local_latency_reset(struct router_local *local)
{
    router_reply_integer(local->out, 0);
}

void router_local_latency_graph(struct router_local *local)
{
    router_local_fail_word(local, "ERR No samples available for event '", local->args[2], "'");
}

void router_local_latency_doctor(struct router_local *local)
{
    router_reply_verbatim(
        local->out, local->connection->protocol,
        base_bytes_text("torc has no latency monitor. LATENCY HISTOGRAM shows how long commands "
                        "take in this router, and SLOWLOG GET lists the slow ones.\n"));
}
