/*
 * admin/services/follow/audit -- judges whether keyspace notifications have named every key that has changed. Pure.
 *
 * A hosted server does not say which classes of notifications are on, and some commands send none. So the audit compares
 * the notifications with the server's counts of commands, from one INFO to the next.
 */
#ifndef TORC_ADMIN_SERVICES_FOLLOW_AUDIT_H
#define TORC_ADMIN_SERVICES_FOLLOW_AUDIT_H

#include "lib/base/bytes.h"

enum admin_audit_class {
    /* The classes of notify-keyspace-events. */
    ADMIN_AUDIT_GENERIC,
    ADMIN_AUDIT_STRING,
    ADMIN_AUDIT_LIST,
    ADMIN_AUDIT_SET,
    ADMIN_AUDIT_HASH,
    ADMIN_AUDIT_SORTED_SET,
    ADMIN_AUDIT_STREAM,
    ADMIN_AUDIT_EVICTION,
    ADMIN_AUDIT_EXPIRY,
    ADMIN_AUDIT_ANY, /* Every notification is of this class too. */
    /* Commands without a notification. */
    ADMIN_AUDIT_GROUPS,    /* XREADGROUP, XACK and the like. */
    ADMIN_AUDIT_FUNCTIONS, /* They change the libraries. */
    ADMIN_AUDIT_HARMLESS,  /* They count as changes, but change nothing that torc stores. */
    ADMIN_AUDIT_FLUSH,     /* Also SWAPDB. */
    ADMIN_AUDIT_CONFIG,    /* It may have turned notifications off for a while. */
    ADMIN_AUDIT_CLASS_COUNT,
};

enum { ADMIN_AUDIT_LETTERS_SIZE = ADMIN_AUDIT_ANY + 1 };

struct admin_audit_look {
    uint64_t server; /* Changes with a restart or a failover. */
    uint64_t changes, saved, expired;
    bool has_calls;
    bool
        hides_changes; /* Then `changes` counts all write commands, also those without an effect. */
    uint64_t calls[ADMIN_AUDIT_CLASS_COUNT];
};

/* All zero, except for the first look. The masks have one bit for each class. */
struct admin_audit {
    struct admin_audit_look look;
    unsigned proven; /* The server sends these classes. */
    unsigned wanted; /* Commands of these classes have run while they were not proven. */
    unsigned heard,
        heard_before; /* Notifications since the last verdict, and before it, explain these. */
};

struct admin_audit_verdict {
    bool has_changed;
    bool has_changed_groups, has_changed_functions;
    const char *
        loss; /* Why other keys than those of the notifications may have changed. NULL: none has. */
};

/* Reads INFO ALL. */
struct admin_audit_look admin_audit_look_of(struct base_bytes info);
/* Takes the value of notify-keyspace-events, if the server tells it. */
void admin_audit_configure(struct admin_audit *audit, struct base_bytes letters);
/* Takes the event of a notification. False: the event changes no key. */
bool admin_audit_hear(struct admin_audit *audit, struct base_bytes event);
/* Judges the time since the last look. The audit must have heard all notifications from before this look. */
struct admin_audit_verdict admin_audit_judge(struct admin_audit *audit,
                                             const struct admin_audit_look *look);
/* Whether a new copy would be stale again after the next such commands. If so, writes the letters of the missing
 * classes, or "" if no notification has come. */
bool admin_audit_lacks_classes(const struct admin_audit *audit,
                               char letters[ADMIN_AUDIT_LETTERS_SIZE]);

/* Names the state of a server's data. Every write, eviction, save, restart and failover changes it. */
uint64_t admin_audit_stamp(const struct admin_audit_look *look);

#endif /* TORC_ADMIN_SERVICES_FOLLOW_AUDIT_H */
