/*
 * admin/data/points/lineage -- says where a history has forked: because the source has lost writes, or because a standby
 * was promoted. Pure.
 *
 * A *rewind* is a loss of writes that the cluster does not know of, as after a start from old disks. The field `recovery`
 * of a head counts both recoveries and rewinds. So it rises at each such fork, and a standby of any version stops there.
 */
#ifndef TORC_ADMIN_DATA_POINTS_LINEAGE_H
#define TORC_ADMIN_DATA_POINTS_LINEAGE_H

#include <stdint.h>

#include "lib/base/builder.h"

uint64_t admin_history_lineage(uint32_t recoveries, uint64_t rewinds);
/* These take the field `recovery` apart. */
uint32_t admin_history_recoveries(uint64_t lineage);
uint64_t admin_history_rewinds(uint64_t lineage);

/* The name of the object with the notice of a promotion. */
#define ADMIN_HISTORY_PROMOTED "promoted"

struct admin_history_notice {
    uint64_t
        history; /* That of the source, since a later one may continue the archive. 0: there is no notice. */
    /* The first 8 bytes of the promoted cluster's id, with the lowest bit set. 0: version 0.23 or earlier has written
     * the notice. That may have been a drill, so it closes no cluster. */
    uint64_t standby;
    /* The notice has closed the source at this version of its settings. 0: not yet. */
    uint64_t closed_version;
};

/* Appends a sentence for each field. Versions up to 0.23 read only the first. */
void admin_history_notice_write(const struct admin_history_notice *notice,
                                struct base_builder *out);
/* A field is 0 unless the bytes have it, and all fields before it. */
struct admin_history_notice admin_history_notice_read(struct base_bytes bytes);

#endif /* TORC_ADMIN_DATA_POINTS_LINEAGE_H */
