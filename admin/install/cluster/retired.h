/*
 * admin/install/cluster/retired -- keeps an old copy of a profile from bringing a replaced secret back.
 *
 * The time of an invite cannot do that, since the copy writes new invites too. So each invite lists the *tags* (hashes)
 * of all secrets that its profile has replaced, and a machine remembers the tags of all invites that it has read.
 */
#ifndef TORC_ADMIN_INSTALL_CLUSTER_RETIRED_H
#define TORC_ADMIN_INSTALL_CLUSTER_RETIRED_H

#include "admin/install/cluster/invite.h"
#include "router/tls/text.h"

enum admin_secret {
    ADMIN_SECRET_CLUSTER_KEY, /* Each that cluster.yaml lists. */
    ADMIN_SECRET_ROUTER_KEY,
    ADMIN_SECRET_CA,
    ADMIN_SECRET_TLS_KEY,
    ADMIN_SECRET_KINDS
};
extern const char *const admin_secret_names[ADMIN_SECRET_KINDS]; /* Such as "a cluster key". */

struct admin_secrets {
    uint64_t tags[ADMIN_SECRET_KINDS][NET_CLUSTER_KEYS_MAX]; /* 0: none. */
    char issuer[TLS_TEXT_SIZE]; /* The name of the CA. Empty: unknown. */
};

/* Leaves out the secrets of files that are empty or cannot be read. */
void admin_secrets_of(const struct admin_invite *invite, struct admin_secrets *ret_secrets);

/* Whether the list has a secret of this kind that `secrets` has and `other` lacks. */
bool admin_retired_hits(const struct admin_retired *retired, enum admin_secret kind,
                        const struct admin_secrets *secrets, const struct admin_secrets *other);

/* Sets the list of an invite from the profile's previous one. */
void admin_retired_inherit(const struct admin_invite *previous, struct admin_invite *invite);

#endif /* TORC_ADMIN_INSTALL_CLUSTER_RETIRED_H */
