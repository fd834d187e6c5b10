/*
 * admin/services/follow/wish -- the command line of `import`, and the two commands that it leads to beside an import of files.
 */
#ifndef TORC_ADMIN_SERVICES_FOLLOW_WISH_H
#define TORC_ADMIN_SERVICES_FOLLOW_WISH_H

#include "admin/data/redis/import.h"
#include "admin/data/source/address.h"

struct admin_follow_wish {
    struct admin_import_wish import; /* Its view is open. */
    struct admin_source_options login;
    struct admin_source source; /* It is open if the command line has an address. */
    const char *spool;
    uint64_t spool_size_max; /* 0: none. */
    bool restarts;
    bool scans;           /* The import uses no PSYNC. */
    bool is_alone;        /* It scans without --follow, so it also does the work of --finish. */
    uint64_t throttle;    /* Bytes per second that a scan reads. */
    uint64_t pause_ms;    /* 0: the operator has stopped the writers. */
    uint64_t sample_keys; /* 0: as many as half a second allows. */
};

/* Only for a wish that is alone: the cluster's copy is of an earlier state of the source. Nothing was printed. */
enum { ADMIN_FINISH_BEHIND = -1 };

/* Sets `scans` if the source forbids PSYNC, and says so. Returns 0, or the exit status. */
int admin_follow_way_choose(struct admin_follow_wish *wish);
/* Both return the exit status. */
int admin_follow_run(struct admin_follow_wish *wish);
int admin_follow_finish(struct admin_follow_wish *wish);

#endif /* TORC_ADMIN_SERVICES_FOLLOW_WISH_H */
