/*
 * ring/cluster/quotas -- how many bytes each database may have, and which have reached that (docs/run/tenants.md#quotas).
 */
#ifndef TORC_RING_CLUSTER_QUOTAS_H
#define TORC_RING_CLUSTER_QUOTAS_H

#include "lib/base/key.h"
#include "lib/base/status.h"
#include "lib/wire/map.pb-c.h"

/* The map stores these numbers. */
enum cluster_quota_state {
    CLUSTER_QUOTA_HAS_ROOM,
    CLUSTER_QUOTA_REACHED,
    CLUSTER_QUOTA_EXCEEDED, /* By a tenth. */
};

struct cluster_quotas {                 /* All zero: there is none. */
    uint64_t bytes[BASE_DATABASES_MAX]; /* 0: the database has no quota. */
    uint8_t states[BASE_DATABASES_MAX];
    uint16_t count;  /* No later database has a quota. */
    bool is_reached; /* By some database. */
};

enum cluster_quota_state cluster_quota_state_of(uint64_t quota, uint64_t used);
/* Changes one entry, and keeps the last two fields right. */
void cluster_quotas_set(struct cluster_quotas *quotas, uint8_t database, uint64_t bytes,
                        enum cluster_quota_state state);

/* The message points into `quotas`. */
Torc__Wire__Quotas cluster_quotas_message(const struct cluster_quotas *quotas);
/* Takes NULL too. False: the message is malformed. */
bool cluster_quotas_read(const Torc__Wire__Quotas *message,
                         struct cluster_quotas *ret_quotas) TORC_MUST_CHECK;

#endif /* TORC_RING_CLUSTER_QUOTAS_H */
