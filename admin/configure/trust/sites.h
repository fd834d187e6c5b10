/*
 * admin/configure/trust/sites -- connects the profiles of clusters that serve the same clients.
 *
 * The file `sites` of a profile has the ids of the other clusters, one on each line. It only improves advice, so a
 * file that cannot be read counts as empty.
 */
#ifndef TORC_ADMIN_CONFIGURE_TRUST_SITES_H
#define TORC_ADMIN_CONFIGURE_TRUST_SITES_H

#include <limits.h>

#include "lib/net/cluster_file.h"
#include "lib/net/small_file.h"

enum { ADMIN_SITES_MAX = 64 };

/* The first 8 bytes of a cluster's id, as ToolReport.source has them. Ids are random, so these tell sites apart. */
static inline uint64_t admin_sites_tag(const uint8_t id[NET_CLUSTER_ID_SIZE])
{
    return base_get_le64(id);
}

/* Returns the tag of the profile's own cluster. 0: the directory is no profile. */
uint64_t admin_sites_own(const char *profile);
/* Returns the number of the other clusters. */
size_t admin_sites_read(const char *profile, uint64_t ret_tags[ADMIN_SITES_MAX]);
bool admin_sites_has(const char *profile, uint64_t tag);
/* Adds the cluster unless the file has it. `owner` may be NULL. False: admin_why says what is wrong. */
bool admin_sites_add(const char *profile, const uint8_t id[NET_CLUSTER_ID_SIZE],
                     const struct net_file_owner *owner);

/* Looks for the profile of a cluster in the directory that has `profile`. Of several copies, it takes the one whose
 * ca.crt has changed last. */
bool admin_sites_find(const char *profile, uint64_t tag, char ret_dir[PATH_MAX]);

#endif /* TORC_ADMIN_CONFIGURE_TRUST_SITES_H */
