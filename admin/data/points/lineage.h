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

uint64_t admin_history_lineage(uint32_t recoveries, uint64_t rewinds);
/* These take the field `recovery` apart. */
uint32_t admin_history_recoveries(uint64_t lineage);
uint64_t admin_history_rewinds(uint64_t lineage);

/* The name of the object with the notice of a promotion. */
#define ADMIN_HISTORY_PROMOTED "promoted"

/* The object begins with this text. It names the history, since a later one may continue the archive. */
struct admin_history_notice {
    char text[64];
};
struct admin_history_notice admin_history_notice_of(uint64_t history);

#endif /* TORC_ADMIN_DATA_POINTS_LINEAGE_H */
