/*
 * admin/services/record/users -- keeps a copy of the cluster's users that is at least as new as the cluster map.
 */
#ifndef TORC_ADMIN_SERVICES_RECORD_USERS_H
#define TORC_ADMIN_SERVICES_RECORD_USERS_H

#include "admin/services/record/context.h"

struct recorder_users { /* Give `encoded` its allocator, and set all else to zero. */
    uint64_t version;
    struct base_builder encoded; /* As a point has them. */
    uint64_t ask_at_us;
    uint32_t ask_count;
};

/* Asks one node after the other while the map names a newer version. ADMIN_DONE: it does not. */
enum admin_step recorder_users_fetch(struct recorder_users *users, struct recorder_context *context,
                                     struct admin_error *failure);
/* Takes the payload of an ACCESS message. */
void recorder_users_take(struct recorder_users *users, struct base_bytes payload);

#endif /* TORC_ADMIN_SERVICES_RECORD_USERS_H */
