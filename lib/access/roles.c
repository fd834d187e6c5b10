#include "lib/access/roles.h"

#include <string.h>

#include "lib/access/change.h"
#include "lib/wire/op.h"
#include "lib/wire/relay.h"
#include "lib/wire/superseded.h"

enum {
    CLIENT = 1 << ACCESS_ROLE_CLIENT,
    READER = 1 << ACCESS_ROLE_READER,
    ROUTER = 1 << ACCESS_ROLE_ROUTER,
    VIEWER = 1 << ACCESS_ROLE_VIEWER,
    ADMIN = 1 << ACCESS_ROLE_ADMIN,
    BACKUP = 1 << ACCESS_ROLE_BACKUP,
};

struct right {
    unsigned roles;
    const char *what;
};

/* A recorder may close the cluster whose standby was promoted. It can neither open one, nor change another mark. */
static bool supersedes(const Torc__Wire__SetLoading *change)
{
    return change->begins && !change->renews && change->mark == WIRE_MARK_STANDBY &&
           strcmp(change->source, WIRE_SUPERSEDED_SOURCE) == 0;
}

static struct right place_right(const Torc__Wire__Place *place)
{
    if (place->order_step != NULL) /* With any change, it would advance an operator's order. */
        return (struct right){ADMIN, "change the cluster"};
    if (place->change_case == TORC__WIRE__PLACE__CHANGE_SET_KEYSPACE_EVENTS)
        return (struct right){ROUTER | ADMIN, "choose keyspace notifications"};
    if (place->change_case == TORC__WIRE__PLACE__CHANGE_SET_HISTORY)
        return (struct right){BACKUP | ADMIN, "begin or end a history"};
    if (place->change_case == TORC__WIRE__PLACE__CHANGE_SET_LOADING &&
        supersedes(place->set_loading))
        return (struct right){BACKUP | ADMIN, "close the cluster after a promotion"};
    if (place->change_case != TORC__WIRE__PLACE__CHANGE_CHANGE_ACCESS)
        return (struct right){ADMIN, "change the cluster"};
    if (access_change_has_keys(place->change_access))
        return (struct right){ADMIN, "change access keys"};
    return (struct right){ROUTER | ADMIN, "change users"};
}

/* libtorc publishes the notifications of its writes. Its key could cause any of them by writing. */
static struct right relay_right(const Torc__Wire__Relay *relay, struct base_bytes payload)
{
    bool submits = relay->step == TORC__WIRE__RELAY__STEP__SUBMIT && relay->submit != NULL &&
                   !relay->submit->receives;
    bool notifies = (submits && payload.size == 0) ||
                    ((submits || relay->step == TORC__WIRE__RELAY__STEP__PUBLISH) &&
                     wire_relay_batch_has_only_events(payload));
    return notifies ? (struct right){CLIENT | ROUTER | ADMIN, "write"}
                    : (struct right){ROUTER | ADMIN, "publish or subscribe"};
}

/* A forged report of a standby or an import could hide that it has stopped. `verify` pauses single replicas. */
static struct right backup_right(const Torc__Wire__Backup *backup)
{
    switch (backup->step) {
    case TORC__WIRE__BACKUP__STEP__KEEP:
    case TORC__WIRE__BACKUP__STEP__DRAIN:
    case TORC__WIRE__BACKUP__STEP__HOLD:
    case TORC__WIRE__BACKUP__STEP__RELEASE:
    case TORC__WIRE__BACKUP__STEP__READ:
    case TORC__WIRE__BACKUP__STEP__END:
    case TORC__WIRE__BACKUP__STEP__SUMMARY:
    case TORC__WIRE__BACKUP__STEP__GET:
    case TORC__WIRE__BACKUP__STEP__TRIM:
        return (struct right){BACKUP | ADMIN, "back up data"};
    case TORC__WIRE__BACKUP__STEP__REPORT:
        if (backup->report != NULL &&
            backup->report->kind == TORC__WIRE__TOOL_REPORT__KIND__RECORDER)
            return (struct right){BACKUP | ADMIN, "report for a recorder"};
        return (struct right){ADMIN, "report for a standby or an import"};
    default:
        return (struct right){ADMIN, "verify data"};
    }
}

/* The table. A type without a row is for nodes only, so a new type is closed until it gets one. */
static struct right right_of(const struct wire_envelope *envelope, const ProtobufCMessage *body)
{
    switch (envelope->type) {
    case WIRE_TYPE_MAP_REQUEST:
        return (struct right){CLIENT | READER | ROUTER | VIEWER | BACKUP | ADMIN,
                              "read the cluster map"};
    case WIRE_TYPE_FORWARD: /* The target checks the message inside. */
        return (struct right){CLIENT | READER | ROUTER | VIEWER | BACKUP | ADMIN, "use a proxy"};
    case WIRE_TYPE_HELLO:
    case WIRE_TYPE_REQUEST:
    case WIRE_TYPE_REQUESTS:
        return (struct right){CLIENT | READER | ROUTER | ADMIN, "read or write data"};
    case WIRE_TYPE_RELAY:
        return relay_right((const Torc__Wire__Relay *)body, envelope->payload);
    case WIRE_TYPE_ACCESS_REQUEST:
        if (((const Torc__Wire__AccessRequest *)body)->wants_keys)
            return (struct right){ADMIN, "list access keys"};
        return (struct right){ROUTER | BACKUP | ADMIN, "read users"};
    case WIRE_TYPE_STATUS_REQUEST:
        if (((const Torc__Wire__StatusRequest *)body)->vnode_rows != NULL)
            return (struct right){BACKUP | ADMIN, "read the rows of a vnode"};
        if (((const Torc__Wire__StatusRequest *)body)->reserve_stop_ms != 0 ||
            ((const Torc__Wire__StatusRequest *)body)->withdraw_stop)
            return (struct right){ADMIN, "reserve the stop of a node"};
        return (struct right){ROUTER | VIEWER | BACKUP | ADMIN, "read the status of nodes"};
    case WIRE_TYPE_PLACE:
        return place_right((const Torc__Wire__Place *)body);
    case WIRE_TYPE_INIT:
        return (struct right){ADMIN, "initialise nodes"};
    case WIRE_TYPE_BACKUP:
        return backup_right((const Torc__Wire__Backup *)body);
    case WIRE_TYPE_RECOVER:
        return (struct right){ADMIN, "recover from a lost majority"};
    case WIRE_TYPE_DIAGNOSE: /* The log names access keys and users. */
        return (struct right){ADMIN, "read the recent events of nodes"};
    case WIRE_TYPE_USAGE: /* A forged report could make the cluster move its data. */
    default:
        return (struct right){0, "send the messages of nodes"};
    }
}

bool access_needs_body(enum wire_type type)
{
    return type == WIRE_TYPE_ACCESS_REQUEST || type == WIRE_TYPE_STATUS_REQUEST ||
           type == WIRE_TYPE_PLACE || type == WIRE_TYPE_RELAY || type == WIRE_TYPE_BACKUP;
}

const char *access_denial(enum access_role role, const struct wire_envelope *envelope,
                          const ProtobufCMessage *body)
{
    if (role == ACCESS_ROLE_CLUSTER)
        return NULL;
    if (!access_role_is_of_key(role))
        return "send anything";
    if (envelope->node != 0)
        return "send in the name of a node";
    struct right right = right_of(envelope, body);
    return (right.roles & 1U << role) != 0 ? NULL : right.what;
}

bool access_role_writes(enum access_role role)
{
    return role == ACCESS_ROLE_CLUSTER || role == ACCESS_ROLE_ADMIN || role == ACCESS_ROLE_ROUTER ||
           role == ACCESS_ROLE_CLIENT;
}

enum access_role access_caller_role(const struct access_caller *caller,
                                    const struct access_record *record)
{
    if (caller->proof != ACCESS_PROOF_KEY)
        return ACCESS_ROLE_CLUSTER;
    const struct access_key *key = access_record_find_key(record, caller->key);
    return key == NULL ? ACCESS_ROLE_NONE : key->role;
}

bool access_role_routes(enum access_role role)
{
    return role == ACCESS_ROLE_CLUSTER || role == ACCESS_ROLE_ADMIN || role == ACCESS_ROLE_ROUTER;
}

bool access_role_loads(enum access_role role)
{
    return role == ACCESS_ROLE_CLUSTER || role == ACCESS_ROLE_ADMIN;
}
