/*
 * router/courier/health -- tells for which shards the router's clients have kept failing (docs/understand/routers.md).
 *
 * It has two sources: the errors that clients get, and probes of shards that have sent nothing lately. A command
 * that succeeds costs nothing here. With config.sends_reports, router_courier_report probes, and reports the result.
 */
#ifndef TORC_ROUTER_COURIER_HEALTH_H
#define TORC_ROUTER_COURIER_HEALTH_H

#include "router/courier/courier.h"

enum {
    ROUTER_HEALTH_UNANSWERED_MIN = 5, /* Seconds of probes without a leader's answer. */
    ROUTER_HEALTH_LISTED_MAX = 24,    /* Shards in one report. */
    ROUTER_HEALTH_PROBES_MAX = 16,    /* Per second, while all are answered. */
};

struct router_group_health { /* Only health.c uses the fields of these two. */
    uint64_t outage_us;      /* When a check last found an outage. 0: never. */
    uint64_t resumed_us;     /* When an outage last ended. 0: never. */
    uint64_t answered_us;    /* The group's value at the last check. */
    uint32_t probes;         /* Checks that have probed since the last answer. */
    /* The present series of failed commands. `last_us` is 0 if there is none. */
    uint64_t first_us, last_us, gap_us;
    uint32_t reads, writes, overloaded;
    uint32_t outages; /* How often the end of an outage has reset the series. */
};

struct router_health {
    uint64_t checked_us;
    uint64_t excused_until_us; /* Commands that fail until then began during an outage. */
    uint64_t relapse_us; /* When a check last found an outage soon after another of that shard. */
    size_t next_probed;  /* An index of the courier's groups. */
};

/* A client has got an error for this outcome. Ignores outcomes for which the cluster is not to blame. */
void router_health_note(struct router_courier *courier, const struct router_outcome *outcome,
                        bool writes);
/* Counts a command as timed out although it has no error: its client has given up, or it is far past its deadline. */
void router_health_note_late(struct router_courier *courier, uint32_t id, bool writes);

/* Ends series of failures, and probes. Call it about once per second. Further calls probe nothing. */
void router_health_check(struct router_courier *courier);

/* In both, `index` is that of a group in the courier's map. */
bool router_health_is_unreachable(const struct router_courier *courier, size_t index);
/* False: the shard has no lasting failures. */
bool router_health_failures(const struct router_courier *courier, size_t index,
                            Torc__Wire__ShardFailures *ret_failures);
/* Whether no leader of any shard has answered for ROUTER_HEALTH_UNANSWERED_MIN seconds, or only between
 * outages while clients fail. */
bool router_health_serves_nothing(const struct router_courier *courier);
/* Whether the node has answered only through a proxy for some seconds. */
bool router_health_is_proxied(const struct router_courier *courier, uint32_t node);

/* ---- In reports.c ---- */

struct router_report_lists {
    Torc__Wire__ShardFailures failures[ROUTER_HEALTH_LISTED_MAX];
    Torc__Wire__ShardFailures *pointers[ROUTER_HEALTH_LISTED_MAX];
    uint32_t proxied_nodes[ROUTER_HEALTH_LISTED_MAX];
};

/* Adds the router's health to the report, which then points into `lists`. */
void router_courier_fill_report(const struct router_courier *courier,
                                Torc__Wire__RouterReport *report,
                                struct router_report_lists *lists);

#endif /* TORC_ROUTER_COURIER_HEALTH_H */
