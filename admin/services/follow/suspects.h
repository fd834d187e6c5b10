/*
 * admin/services/follow/suspects -- the set of keys that may differ from the source, although the cluster has run the same
 * commands. Pure.
 *
 * The set has a fixed size. When it is full, it cuts all names to a common length, and a name of that length then stands
 * for all keys that begin with it. So the set may have too many keys, but never too few.
 */
#ifndef TORC_ADMIN_SERVICES_FOLLOW_SUSPECTS_H
#define TORC_ADMIN_SERVICES_FOLLOW_SUSPECTS_H

#include "lib/base/bytes.h"

enum { ADMIN_SUSPECTS_SIZE_MAX = 4096, ADMIN_SUSPECTS_NAME_SIZE_MAX = UINT8_MAX };

/* All zero: the set is empty. Each entry is u8 database, u8 size, name. Clusters store this form. */
struct admin_suspects {
    uint8_t cut; /* Names are cut to ADMIN_SUSPECTS_NAME_SIZE_MAX less so many bytes. */
    size_t size;
    uint8_t entries[ADMIN_SUSPECTS_SIZE_MAX];
};

struct admin_suspect {
    uint8_t database;
    struct base_bytes name;
    bool is_prefix;
};

void admin_suspects_add(struct admin_suspects *suspects, uint8_t database, struct base_bytes name);
void admin_suspects_add_all(struct admin_suspects *suspects);
/* A prefix stays, since it stands for other keys too. */
void admin_suspects_remove(struct admin_suspects *suspects, uint8_t database,
                           struct base_bytes name);
/* Follows a SWAPDB. */
void admin_suspects_swap(struct admin_suspects *suspects, const uint32_t databases[2]);
bool admin_suspects_have(const struct admin_suspects *suspects, uint8_t database,
                         struct base_bytes name);

/* Returns the entry at *at, and moves *at behind it. Begin with 0. False: no whole entry is left. */
bool admin_suspects_next(const struct admin_suspects *suspects, size_t *at,
                         struct admin_suspect *ret_suspect);
/* False: the bytes are no entries. */
bool admin_suspects_read(uint8_t cut, struct base_bytes entries,
                         struct admin_suspects *ret_suspects);

#endif /* TORC_ADMIN_SERVICES_FOLLOW_SUSPECTS_H */
