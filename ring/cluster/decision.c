#include "ring/cluster/decision.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "lib/base/units.h"

#define NAME_OF(names, value)                                                                      \
    ((value) < sizeof(names) / sizeof((names)[0]) ? (names)[value] : "unknown")

const char *cluster_cause_name(uint32_t cause)
{
    static const char *const names[] = {"unknown", "operator", "automatic",
                                        "grow",    "shrink",   "cancel"};
    return NAME_OF(names, cause);
}

const char *cluster_moved_name(uint32_t moves)
{
    static const char *const names[] = {"unknown", "vnodes", "replicas", "leaders"};
    return NAME_OF(names, moves);
}

const char *cluster_measure_name(uint32_t measure)
{
    static const char *const names[] = {"vnodes", "size", "load"};
    return NAME_OF(names, measure);
}

const char *cluster_auto_mode_name(uint32_t mode)
{
    static const char *const names[] = {"off", "recommend", "on"};
    return NAME_OF(names, mode);
}

/* ---- The sentence ---- */

__attribute__((format(printf, 2, 3))) static void add(char *text, const char *format, ...)
{
    size_t used = strlen(text);
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(text + used, CLUSTER_DECISION_TEXT_SIZE - used, format, arguments);
    va_end(arguments);
}

static const char *thing_of(const struct cluster_decision *decision)
{
    return decision->moves == CLUSTER_MOVES_VNODES     ? "vnode"
           : decision->moves == CLUSTER_MOVES_REPLICAS ? "replica"
           : decision->moves == CLUSTER_MOVES_LEADERS  ? "leader"
                                                       : "item";
}

static void things_add(char *text, const struct cluster_decision *decision)
{
    char number[BASE_UNITS_SIZE];
    add(text, "%s %s%s", base_format_count(decision->count, number), thing_of(decision),
        decision->count == 1 ? "" : "s");
    /* A leader moves without its data. */
    if (decision->bytes != 0 && decision->moves != CLUSTER_MOVES_LEADERS)
        add(text, " (%s)", base_format_bytes(decision->bytes, number));
}

static void measure_add(char *text, const struct cluster_decision *decision)
{
    if (decision->by == CLUSTER_BY_VNODES)
        add(text, "the %ss", thing_of(decision));
    else
        add(text, decision->by == CLUSTER_BY_SIZE   ? "the data"
                  : decision->by == CLUSTER_BY_LOAD ? "the load"
                                                    : "a measure of a later version");
}

static void ratio_add(char *text, uint32_t per_mille)
{
    unsigned hundredths = per_mille / 10 + (per_mille % 10 >= 5);
    add(text, "%u.%02u times its share", hundredths / 100, hundredths % 100);
}

static void figures_add(char *text, const struct cluster_decision *decision)
{
    char lasted[BASE_UNITS_SIZE];
    const char *holder = decision->moves == CLUSTER_MOVES_VNODES ? "shard" : "node";
    bool has_before = decision->before_per_mille != 0;
    if (has_before && decision->subject != 0)
        add(text, ": %s %u ", holder, decision->subject);
    else if (has_before)
        add(text, ": a %s ", holder);
    if (decision->before_per_mille == UINT32_MAX) {
        add(text, "was to be emptied");
    } else if (has_before) {
        add(text, "had ");
        ratio_add(text, decision->before_per_mille);
        add(text, " of ");
        measure_add(text, decision);
    }
    if (decision->lasted_ms != 0)
        add(text, " after an imbalance of %s", base_format_duration(decision->lasted_ms, lasted));
    if (decision->after_per_mille != 0 && decision->after_per_mille != UINT32_MAX) {
        add(text, "%s the plan leaves no %s above ", has_before ? ", and" : ":", holder);
        ratio_add(text, decision->after_per_mille);
    }
}

static void move_add(char *text, const struct cluster_decision *decision)
{
    add(text, "move ");
    things_add(text, decision);
    if (decision->cause == CLUSTER_CAUSE_GROW) {
        add(text, " to grow the cluster");
    } else if (decision->cause == CLUSTER_CAUSE_SHRINK) {
        add(text, " to shrink the cluster");
    } else {
        add(text, " to even out ");
        measure_add(text, decision);
    }
    figures_add(text, decision);
}

const char *cluster_format_decision(const struct cluster_decision *decision,
                                    char text[CLUSTER_DECISION_TEXT_SIZE])
{
    text[0] = '\0';
    if (decision->cause == CLUSTER_CAUSE_CANCEL) {
        add(text, "an operator cancelled the move%s of ", decision->count == 1 ? "" : "s");
        things_add(text, decision);
        return text;
    }
    bool is_known = decision->cause != 0 && decision->cause < CLUSTER_CAUSE_CANCEL;
    add(text, "%s decided to ",
        decision->cause == CLUSTER_CAUSE_AUTOMATIC ? "automatic balancing"
        : is_known                                 ? "an operator"
                                                   : "a later version of torc");
    move_add(text, decision);
    return text;
}

const char *cluster_format_recommendation(const struct cluster_decision *decision,
                                          char text[CLUSTER_DECISION_TEXT_SIZE])
{
    text[0] = '\0';
    move_add(text, decision);
    return text;
}
