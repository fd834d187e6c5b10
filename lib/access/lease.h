/*
 * lib/access/lease -- the times of a router's lease on its copy of the users
 * (docs/understand/security.md#leases-on-the-users).
 */
#ifndef TORC_LIB_ACCESS_LEASE_H
#define TORC_LIB_ACCESS_LEASE_H

enum {
    ACCESS_LEASE_MS = 2000, /* A router counts it from the sending of its request. */
    /* A node counts it from the arrival. The clocks of the two may run at different rates. */
    ACCESS_LEASE_HOLD_MS = ACCESS_LEASE_MS + ACCESS_LEASE_MS / 8,
    ACCESS_LEASE_RENEW_MS = ACCESS_LEASE_MS / 4,
};

#endif /* TORC_LIB_ACCESS_LEASE_H */
