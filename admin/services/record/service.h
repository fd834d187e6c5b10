/*
 * admin/services/record/service -- drives the recorder against a real cluster and a real archive. It reads the newest
 * point, runs a recorder from there, and stands by while another process records.
 */
#ifndef TORC_ADMIN_SERVICES_RECORD_SERVICE_H
#define TORC_ADMIN_SERVICES_RECORD_SERVICE_H

#include "admin/services/record/recorder.h"

struct recorder_order {
    struct admin_objects *objects; /* Borrowed. */
    const char *location;          /* As the operator has named it. */
    uint64_t interval_ms, journal_size, verify_rate;
    uint64_t keep_ms; /* 0: the archive's retention stays. */
    bool may_shorten;
    /* Not NULL: the service records one point for `standby switch`, and gives its head. */
    struct admin_history_head *ret_single;
};

/* Returns 0 after a signal, the end of the history or the single point. Otherwise it has printed what is wrong. */
int recorder_service_run(const struct recorder_order *order, const struct cluster_map *map);

#endif /* TORC_ADMIN_SERVICES_RECORD_SERVICE_H */
