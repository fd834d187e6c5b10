/*
 * admin/services/record/claim -- decides from the cluster map whether the recorder may record this cluster into this
 * archive. It begins the history, and keeps the limit of each journal in line with the number of replicas.
 */
#ifndef TORC_ADMIN_SERVICES_RECORD_CLAIM_H
#define TORC_ADMIN_SERVICES_RECORD_CLAIM_H

#include "admin/services/record/context.h"

struct recorder_claim {
    uint64_t history; /* Until the status `has_history`: the id that a new history gets. */
    /* A map without the history shows `history stop` if its settings have this version or a later one, and the
     * cluster has had no later recovery than this one. Version 0: the recorder knows of no history yet. */
    uint64_t stop_version;
    uint32_t recovery;
    bool is_settled; /* The map has had this recorder's archive and limit. */
};

/* `map` is the one with which the recorder has started. */
struct recorder_claim recorder_claim_of(const struct cluster_map *map, uint64_t random);

/* ADMIN_DONE: the cluster may be recorded. ADMIN_WAITS: not yet. ADMIN_FAILED: the status has the
 * recorder's end. Unless it is done, `failure` says why. */
enum admin_step recorder_claim_check(struct recorder_claim *claim, struct recorder_context *context,
                                     const struct admin_history_head *head,
                                     struct admin_error *failure);

#endif /* TORC_ADMIN_SERVICES_RECORD_CLAIM_H */
