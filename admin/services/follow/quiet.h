/*
 * admin/services/follow/quiet -- checks for an import of one snapshot that no client has written to the source since.
 *
 * It judges the counts of each primary, as the scan does. A replica counts its primary's expiries as changes, and may lag.
 * So for a replica it watches the primary, and first waits until the replica has all of that server's writes.
 *
 * The functions return false after they have written the reason to `error`.
 */
#ifndef TORC_ADMIN_SERVICES_FOLLOW_QUIET_H
#define TORC_ADMIN_SERVICES_FOLLOW_QUIET_H

#include "admin/cli/error.h"
#include "admin/data/source/layout.h"

struct admin_quiet { /* All zero at first. */
    struct admin_source_layout layout, seen;
    struct quiet_primary *primaries;
    size_t count;
    uint64_t began_ms;
    bool is_written; /* The last failure is a write, and no trouble with a server. */
    struct admin_error error;
};

/* Takes the first look. Call it before the snapshot is requested. Close `quiet` in any case. */
bool admin_quiet_begin(struct admin_quiet *quiet, const struct admin_source *source);
void admin_quiet_close(struct admin_quiet *quiet);

/* Whether no primary was written since the first look. */
bool admin_quiet_holds(struct admin_quiet *quiet);
/* The same, after at least a second. It also checks that no other server has begun to take the writes. */
bool admin_quiet_confirm(struct admin_quiet *quiet);

#endif /* TORC_ADMIN_SERVICES_FOLLOW_QUIET_H */
