/*
 * admin/install/init/renew -- lets `init` replace the first map of a cluster to which no client ever wrote.
 */
#ifndef TORC_ADMIN_INSTALL_INIT_RENEW_H
#define TORC_ADMIN_INSTALL_INIT_RENEW_H

#include <stddef.h>
#include <stdint.h>

#include "admin/install/init/map.h"
#include "lib/base/builder.h"

enum admin_renew_outcome {
    /* No other cluster of these nodes was found. Nothing was printed or changed. */
    ADMIN_RENEW_UNFIT = 1,
    ADMIN_RENEW_REFUSED, /* The reason says why. */
    ADMIN_RENEW_DONE,    /* The nodes are as if just formatted, so `init` can go on. */
};

struct admin_renew_options {
    uint64_t deadline_ms; /* Compared with admin_now_ms. */
};

/*
 * Empties the nodes of an old cluster if nodes of `spec` have another first map than `spec` gives,
 * and no node of that old map has anything from a client.
 *
 * Every node first gives up the old map, durably. Only when all have done so is the first one
 * emptied. So this function may stop anywhere and be called again, even with another spec.
 *
 * On success, `spec->made_ms` is a moment before the time of the old cluster. Of two clusters with
 * the same id, the older one counts, which is then the new one. So a router that began with the old
 * map stops, with an error that says to start it again.
 */
enum admin_renew_outcome admin_renew(struct admin_map_spec *spec,
                                     const struct admin_renew_options *options,
                                     struct base_builder *reason);

#endif /* TORC_ADMIN_INSTALL_INIT_RENEW_H */
