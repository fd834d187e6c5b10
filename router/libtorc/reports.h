/*
 * router/libtorc/reports -- tells one node every second what the program's calls have got, if any have ended
 * (docs/understand/health.md#what-clients-get).
 */
#ifndef TORC_ROUTER_LIBTORC_REPORTS_H
#define TORC_ROUTER_LIBTORC_REPORTS_H

#include "lib/monitor/clients.h"
#include "router/courier/courier.h"
#include "router/libtorc/call.h"

/* All zero: empty. */
struct libtorc_reports {
    struct monitor_client_counts unsent;
    uint64_t due_us;   /* Only valid while a call is unsent. */
    uint32_t receiver; /* The node that got the last report. */
    uint32_t next;     /* A node that has sent something since, the receiver if it has. 0: none. */
};

static inline void libtorc_reports_hear(struct libtorc_reports *reports, uint32_t node)
{
    if (reports->next == 0 || node == reports->receiver)
        reports->next = node;
}

/* Counts a call that has its reply. */
void libtorc_reports_count(struct libtorc_reports *reports, const struct libtorc_call *call,
                           uint64_t now_us);
/* Sends the report if it is due. Call it before the courier's messages are taken. */
void libtorc_reports_send(struct libtorc_reports *reports, struct router_courier *courier);

static inline uint64_t libtorc_reports_due_us(const struct libtorc_reports *reports)
{
    return reports->unsent.commands == 0 ? BASE_NEVER : reports->due_us;
}

#endif /* TORC_ROUTER_LIBTORC_REPORTS_H */
