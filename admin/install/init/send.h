/*
 * admin/install/init/send -- checks the nodes of a new cluster, and gives them their numbers and the first map.
 */
#ifndef TORC_ADMIN_INSTALL_INIT_SEND_H
#define TORC_ADMIN_INSTALL_INIT_SEND_H

#include "admin/install/init/map.h"
#include "lib/base/builder.h"

enum { ADMIN_INIT_OLD_NODE = 2 };

struct admin_sending {
    uint64_t deadline_ms;
    /* Each step in which the nodes write to their disks gets so long, even beyond the deadline. */
    uint64_t store_ms;
    bool (*stop)(void *context);
    void *context;
    const char *profile;     /* Not NULL: the map is saved there before any node changes. */
    struct base_bytes saved; /* Not empty: this first map is sent, and `spec` describes it. */
};

/*
 * Asks all nodes of `spec` whether they are as given. Only if they are, sends each of them the map,
 * until all have accepted it or `deadline_ms` (admin_now_ms) has passed. A node that already has
 * the same map accepts it. Returns 0, or 1 with everything that is wrong in `reason`, whose text it
 * replaces. Calls `stop` after each failed try, and gives up if it returns true. `stop` may be NULL.
 * Returns ADMIN_INIT_OLD_NODE, with a reason, if a node or its data is below TORC_LEVEL_SERVED.
 * Hosts and zones in the map are those that the nodes report.
 */
int admin_init_send(const struct admin_map_spec *spec, const struct admin_sending *sending,
                    struct base_builder *reason);

#endif /* TORC_ADMIN_INSTALL_INIT_SEND_H */
