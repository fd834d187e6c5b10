/*
 * lib/wire/routers -- the rules for the reports of routers (lib/wire/routers.proto), on which routers, nodes and tools
 * agree.
 */
#ifndef TORC_LIB_WIRE_ROUTERS_H
#define TORC_LIB_WIRE_ROUTERS_H

#include "lib/base/bytes.h"
#include "lib/wire/routers.pb-c.h"

enum {
    WIRE_ROUTER_TEXT_SIZE = 256,        /* Each text of a report, with its NUL. */
    WIRE_ROUTER_REPORT_SIZE_MAX = 8192, /* A whole report, packed. */
    WIRE_ROUTERS_MAX = 1024,            /* In the table of one node. */
    WIRE_ROUTER_SILENT_MS = 10000, /* A router that sends nothing for so long is unreachable. */
    /* An unreachable router is a problem for so long. A pod that was replaced never comes back, and must not
     * keep the cluster degraded. */
    WIRE_ROUTER_MISSED_MS = 15 * 60 * 1000,
    WIRE_ROSTER_SILENT_MS = 3000, /* A router that sends nothing for so long leaves the roster. */
};

/* The values travel in KnownRouter.state. */
enum wire_router_state {
    WIRE_ROUTER_SERVING = 0,
    WIRE_ROUTER_REFUSED = 1,     /* It runs, and its key was revoked. */
    WIRE_ROUTER_UNREACHABLE = 2, /* It has crashed, hangs, or is cut off. */
    WIRE_ROUTER_STOPPED = 3,     /* It has said that it stops, or has gone after it was refused. */
    WIRE_ROUTER_STATE_COUNT
};

/* Why a new client of another machine would be refused. The values travel in RouterReport.refusal. */
enum wire_router_refusal {
    WIRE_REFUSAL_NONE,
    WIRE_REFUSAL_FULL,
    WIRE_REFUSAL_TLS_FULL,
    WIRE_REFUSAL_CERTIFICATE,
    WIRE_REFUSAL_NO_PASSWORD,
    WIRE_REFUSAL_COUNT
};

/* Returns "serving", "refused", "unreachable" or "stopped". */
const char *wire_router_state_name(enum wire_router_state state);

/* Whether the text is short enough, and has only the characters of names and addresses. Such a text needs no
 * escapes in a terminal, a log line or JSON. */
bool wire_router_text_fits(const char *text);
/* Copies a text so that it fits: cuts it, and writes '?' for each other character. Returns `copy`. */
char *wire_router_text_copy(const char *text, char copy[WIRE_ROUTER_TEXT_SIZE]);
/* Whether a report from outside may be used: its size and all its texts fit, and it names a port. */
bool wire_router_report_fits(const Torc__Wire__RouterReport *report);

struct wire_router_address {
    struct base_bytes host; /* Without the brackets of an IPv6 address. Borrowed from the text. */
    uint16_t port;          /* 0: the text is no address. */
};

/* Reads "host:port" or "[::1]:port". */
struct wire_router_address wire_router_address_of(const char *text);
/* Whether an entry from outside may be used. */
bool wire_roster_entry_fits(const Torc__Wire__RosterEntry *entry);

#endif /* TORC_LIB_WIRE_ROUTERS_H */
