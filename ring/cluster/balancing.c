#include "ring/cluster/balancing.h"

#include <stddef.h>

bool cluster_auto_balance_equal(const struct cluster_auto_balance *a,
                                const struct cluster_auto_balance *b)
{
    return a->mode == b->mode && a->tolerance_percent == b->tolerance_percent &&
           a->after_ms == b->after_ms && a->bytes_max == b->bytes_max &&
           a->window_from_minute == b->window_from_minute &&
           a->window_to_minute == b->window_to_minute;
}

bool cluster_balancing_is_unused(const struct cluster_balancing *balancing)
{
    return !balancing->is_chosen && balancing->decision_count == 0 &&
           cluster_auto_balance_equal(&balancing->automatic, &(struct cluster_auto_balance){0});
}

const char *cluster_auto_balance_flaw(const struct cluster_auto_balance *automatic)
{
    if ((uint32_t)automatic->mode > CLUSTER_AUTO_ON)
        return "automatic balancing is off (0), recommends (1) or is on (2)";
    if (automatic->tolerance_percent > CLUSTER_TOLERANCE_PERCENT_MAX)
        return "the tolerance of automatic balancing is at most 1000 percent";
    if (automatic->window_from_minute >= CLUSTER_MINUTES_PER_DAY ||
        automatic->window_to_minute >= CLUSTER_MINUTES_PER_DAY)
        return "the window of automatic balancing begins and ends between 00:00 and 23:59";
    return NULL;
}

const char *cluster_balancing_flaw(const struct cluster_balancing *balancing)
{
    if ((uint32_t)balancing->by > CLUSTER_BY_LOAD)
        return "a cluster is balanced by vnodes (0), size (1) or load (2)";
    for (uint32_t i = 0; i < balancing->decision_count; i++) {
        uint32_t number = balancing->decisions[i].number;
        if (number == 0 || number != balancing->decisions[0].number + i)
            return "the numbers of the decisions do not follow each other";
    }
    return cluster_auto_balance_flaw(&balancing->automatic);
}

const struct cluster_decision *cluster_balancing_find(const struct cluster_balancing *balancing,
                                                      uint32_t number)
{
    uint32_t first = balancing->decisions[0].number;
    return number >= first && number - first < balancing->decision_count
               ? &balancing->decisions[number - first]
               : NULL;
}
