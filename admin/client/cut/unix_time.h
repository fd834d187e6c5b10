/*
 * admin/client/cut/unix_time -- converts the expiries of a shard's row to Unix time, as archives and backups
 * have them. Pure.
 */
#ifndef TORC_ADMIN_CLIENT_CUT_UNIX_TIME_H
#define TORC_ADMIN_CLIENT_CUT_UNIX_TIME_H

#include "admin/client/cut/instant.h"
#include "lib/base/builder.h"
#include "shard/move/entry.h"

/* The key and the fields of a hash keep the time to live that clients see. `is_stored` is false for the change of a
 * prepared transaction. It reads the value only if that is a head, and may then replace it by a copy in `room`. */
void admin_row_to_unix(const struct admin_shard_clock *clock, bool is_stored, struct move_row *row,
                       struct base_builder *room);

#endif /* TORC_ADMIN_CLIENT_CUT_UNIX_TIME_H */
