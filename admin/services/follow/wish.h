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
    uint64_t pause_ms;    /* 0: the operator has stopped the writers. */
    uint64_t sample_keys; /* 0: as many as half a second allows. */
};

/* Both return the exit status. */
int admin_follow_run(struct admin_follow_wish *wish);
int admin_follow_finish(struct admin_follow_wish *wish);

#endif /* TORC_ADMIN_SERVICES_FOLLOW_WISH_H */
