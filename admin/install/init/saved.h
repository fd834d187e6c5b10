/*
 * admin/install/init/saved -- the file `first-map` of a profile, which has the first map that `init` has made.
 *
 * `init` writes it before it changes any node, and sends no other map while the file exists. So a repeated
 * `init` cannot found a second cluster on wiped disks, not even while all other nodes are down.
 */
#ifndef TORC_ADMIN_INSTALL_INIT_SAVED_H
#define TORC_ADMIN_INSTALL_INIT_SAVED_H

#include "admin/cli/error.h"
#include "admin/cli/text.h"
#include "admin/install/init/map.h"

#define ADMIN_SAVED_FILE "first-map"
/* A format that takes the command `replace` and the profile's directory. */
#define ADMIN_SAVED_HELP                                                                           \
    "The profile has the initial configuration of its cluster, and `init` sends no other one. A "  \
    "node that has lost its data needs %s. Only if that cluster is gone "                          \
    "for good, "                                                                                   \
    "or has never served: empty the directories of all nodes, delete %s/" ADMIN_SAVED_FILE         \
    ", and run `init` again"

struct admin_saved {
    struct base_bytes first;    /* As in admin/client/first_map.h. Empty: there is no file. */
    struct admin_map_spec spec; /* Describes that map. */
};

bool admin_saved_exists(const char *profile);
/* The file is durable if it returns true. */
bool admin_saved_write(const char *profile, struct base_bytes first, struct admin_error *error);
/* These two return 0, or the exit status after they have printed what is wrong. */
int admin_saved_read(const char *profile, const struct wire_id *cluster,
                     struct admin_saved *ret_saved);
int admin_saved_remove(const char *profile);
void admin_saved_free(struct admin_saved *saved);

/* Says which nodes, shards or options of `spec` differ from those of the saved map. Empty: none do. */
struct admin_text admin_saved_compare(const struct admin_saved *saved,
                                      const struct admin_map_spec *spec);

#endif /* TORC_ADMIN_INSTALL_INIT_SAVED_H */
