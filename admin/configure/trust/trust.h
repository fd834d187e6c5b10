/*
 * admin/configure/trust/trust -- finds out whether the TLS clients of a source can connect to its standby, and words the
 * fix (docs/understand/security.md#a-standbys-certificates).
 *
 * The sites have no connection to each other, so the check reads profiles. With both, it verifies the standby's certificate
 * as a client of the source would. With only the standby's, it can tell whether that profile has ever shared a CA.
 */
#ifndef TORC_ADMIN_CONFIGURE_TRUST_TRUST_H
#define TORC_ADMIN_CONFIGURE_TRUST_TRUST_H

#include "admin/client/status.h"

struct admin_trust_pair {
    const struct admin_status *standby;
    const char *standby_profile; /* NULL: nothing can be checked. */
    const char *source_profile;  /* NULL: it may lie beside the standby's. */
    uint64_t source;             /* As admin_sites_tag returns it. 0: unknown. */
};

/* Returns the row of admin/cli/notes.def that says why clients will fail and what to do, or the empty text. */
struct admin_text admin_trust_flaw(const struct admin_trust_pair *pair);

/* Names that text as a harm of the command (admin/cli/frame.h). */
void admin_trust_warn(const struct admin_trust_pair *pair);

/* Whether `cluster new` or `cluster rotate` gives such a name to a CA. *ret_tag is the cluster that has made the CA. */
bool admin_trust_is_profile_ca(const char *name, uint64_t *ret_tag);

#endif /* TORC_ADMIN_CONFIGURE_TRUST_TRUST_H */
