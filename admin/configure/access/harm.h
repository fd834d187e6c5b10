/*
 * admin/configure/access/harm -- says who loses access when a key is revoked, for the question before that.
 */
#ifndef TORC_ADMIN_CONFIGURE_ACCESS_HARM_H
#define TORC_ADMIN_CONFIGURE_ACCESS_HARM_H

#include "lib/access/record.h"
#include "admin/client/routers.h"
#include "lib/base/builder.h"

/* Appends whole sentences, without a final newline. */
void admin_access_harm(const struct access_key *key, const struct admin_routers *routers,
                       struct base_builder *out);

#endif /* TORC_ADMIN_CONFIGURE_ACCESS_HARM_H */
