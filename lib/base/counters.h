/*
 * lib/base/counters -- makes a struct of counters, and the table that describes them, from one list. INFO,
 * a node's STATUS and the manual are made from such tables. A list is a macro whose rows are
 *
 *     X(field, "name", KIND, "unit", "help")
 *
 *   field   a uint64_t of the struct
 *   name    under which INFO or `torc-admin status --json` shows the counter. NULL: they leave it out
 *   KIND    TOTAL or GAUGE
 *
 *     struct net_counters {
 *         NET_COUNTERS(BASE_COUNTER_FIELD)
 *     };
 *     static const struct base_counter table[] = {NET_COUNTERS(BASE_COUNTER_ROW)};
 *
 * The counters come first in their struct, so that row i of the table describes its i-th uint64_t.
 */
#ifndef TORC_LIB_BASE_COUNTERS_H
#define TORC_LIB_BASE_COUNTERS_H

#include <stddef.h>
#include <stdint.h>
#include <string.h>

enum base_counter_kind {
    BASE_COUNTER_TOTAL, /* It only rises. */
    BASE_COUNTER_GAUGE, /* It tells a present amount, or the largest one so far. */
};

struct base_counter {
    const char *field, *name;
    enum base_counter_kind kind;
    const char *unit, *help;
};

#define BASE_COUNTER_FIELD(field, ...) uint64_t field;
#define BASE_COUNTER_ROW(field, name, kind, unit, help)                                            \
    {#field, (name), BASE_COUNTER_##kind, (unit), (help)},

/*
 * Adds a row to the list of `struct tag` from any C file, so that a counter can stand beside the code
 * that counts:
 *
 *     BASE_COUNTER(router_stats, pings, "pings", TOTAL, "commands", "PING commands.");
 *
 * A core has no global variables through which such a row could register. So the build copies these
 * statements into a header (lib/base/counters.bzl), and the list includes that. If the build does not
 * search this file for this tag, the struct lacks the field, and the statement does not compile.
 */
#define BASE_COUNTER(tag, field, ...)                                                              \
    static_assert(sizeof(((struct tag *)NULL)->field) == sizeof(uint64_t), "a counter")

/* The number of the row that describes a field. */
#define BASE_COUNTER_INDEX(tag, field) (offsetof(struct tag, field) / sizeof(uint64_t))

/* Returns the counter that row `index` describes. `counters` points to the struct. */
static inline uint64_t base_counter_value(const void *counters, size_t index)
{
    uint64_t value;
    memcpy(&value, (const uint8_t *)counters + index * sizeof(value), sizeof(value));
    return value;
}

#endif /* TORC_LIB_BASE_COUNTERS_H */
