/*
 * admin/services/follow/scope -- judges a write of the stream by its keys: whether the import takes it, and which keys become
 * suspects. Pure.
 */
#ifndef TORC_ADMIN_SERVICES_FOLLOW_SCOPE_H
#define TORC_ADMIN_SERVICES_FOLLOW_SCOPE_H

#include "admin/data/source/layout.h"
#include "admin/services/follow/position.h"

/* Where a command comes from. */
struct admin_scope {
    const struct admin_source_layout *layout;
    size_t primary;
    const struct admin_exclusions *exclusions;
    uint32_t database;
};

enum admin_scope_verdict {
    ADMIN_SCOPE_TAKEN,
    ADMIN_SCOPE_IGNORED,  /* It has no key, and must not change the cluster. */
    ADMIN_SCOPE_EXCLUDED, /* All its keys are excluded. */
    ADMIN_SCOPE_MIXED,    /* It names both excluded and other keys, or databases. */
    ADMIN_SCOPE_FOREIGN,  /* It belongs to the migration of a slot. */
};

/* Returns the index of the primary that owns the key, or ADMIN_SOURCE_NO_OWNER. */
size_t admin_scope_owner(const struct admin_source_layout *layout, struct base_bytes name);

/* The command must change data. If it has keys, *ret_key gets the longest one that is not excluded, or else the first. */
enum admin_scope_verdict admin_scope_judge(const struct admin_scope *scope,
                                           const struct admin_source_command *command,
                                           struct base_bytes *ret_key);

bool admin_scope_names_suspect(const struct admin_source_command *command, uint8_t database,
                               const struct admin_suspects *suspects);
/* Updates the set for a write that the cluster applies. */
void admin_scope_note_suspects(const struct admin_source_command *command, uint8_t database,
                               struct admin_suspects *suspects);
/* Whether some form of the command with this name has a result that Redis does not define. */
bool admin_scope_may_be_undefined(struct base_bytes name);

#endif /* TORC_ADMIN_SERVICES_FOLLOW_SCOPE_H */
