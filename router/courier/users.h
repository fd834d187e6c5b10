/*
 * router/courier/users -- keeps a copy of the users in the access record, and has the placement group change
 * them. It does not interpret their rules.
 *
 * The map names the record's version. So does each node that sends a map, since its map may be the older one after
 * a crash. While the copy is older than either, the courier asks one node after another. Any node can answer, so
 * only changes need the placement group.
 *
 * Before the first map a router cannot know whether users exist, and takes operations of anybody. They wait
 * for that map. If users exist, the courier *holds* the map back and refuses all operations, until the router
 * has ended every command of that time. So none of them reaches a node.
 *
 * All this happens only with config.fetches_users.
 */
#ifndef TORC_ROUTER_COURIER_USERS_H
#define TORC_ROUTER_COURIER_USERS_H

#include "lib/access/record.h"
#include "router/courier/courier.h"

/* NULL: the courier does not know yet whether there are users. Valid until the next message or turn. */
const struct access_record *router_courier_users(const struct router_courier *courier);
/* Changes whenever the result of router_courier_users does. */
uint64_t router_courier_users_serial(const struct router_courier *courier);

/* Whether the copy is out of date, and the role of the router's key may not read a newer one. A change of
 * the result also changes the serial. */
bool router_courier_users_are_denied(const struct router_courier *courier);

/* No change that the copy lacks is acknowledged before this time. What the router admits from then on is *provisional*.
 * BASE_NEVER: the feature level has no leases. */
uint64_t router_courier_users_leased_until_us(const struct router_courier *courier);
/* Whether the router has no lease, and the nodes have not had their time to grant one. */
bool router_courier_awaits_lease(const struct router_courier *courier);
/* Call it in each turn, once the router obeys the copy. `has_denied_calls`: commands are under way that an older copy
 * has admitted wrongly. Nodes then refuse all requests. */
void router_courier_obey_users(struct router_courier *courier, bool has_denied_calls);

bool router_courier_holds_map(const struct router_courier *courier);
/* Only while it does, and when no operation is under way. */
void router_courier_release_map(struct router_courier *courier);

/* Sets one user, or deletes some, if the record still has the version of the courier's copy. Or it chooses the
 * keyspace notifications, which is the only other change that routers ask of the placement group. */
struct router_users_change {
    const uint32_t *keyspace_events; /* NULL: it is a change of users. */
    const struct access_user *set;   /* NULL: none. */
    const struct base_bytes *deleted;
    size_t deleted_count;
    uint64_t deadline_us;
};

struct router_users_result {
    /* TORC_OK: the change is made, and the copy or the map has it unless the deadline has passed.
     * TORC_STALE: the record had another version, and the copy is newer now.
     * TORC_TIMEOUT: the deadline has passed. Any other: the placement group has refused the change. */
    enum torc_status status;
    bool
        is_in_doubt; /* A message had no answer, so the change may have been made in spite of the status. */
    const char *text; /* The words of a refusal. Valid until the next change. */
};

/* One change at a time, and only while the users are known. The courier borrows what `change` points to
 * until it has returned the result. */
void router_courier_change_users(struct router_courier *courier,
                                 const struct router_users_change *change);
/* Ends the change. False: it is still under way. */
bool router_courier_take_users_result(struct router_courier *courier,
                                      struct router_users_result *ret_result);

#endif /* TORC_ROUTER_COURIER_USERS_H */
