/*
 * admin/services/record/claim -- decides from the cluster map whether the recorder may record this cluster into this
 * archive. It begins the history, and keeps the limit of each journal in line with the number of replicas.
 */
#ifndef TORC_ADMIN_SERVICES_RECORD_CLAIM_H
#define TORC_ADMIN_SERVICES_RECORD_CLAIM_H

#include "admin/services/record/context.h"

struct recorder_claim { /* Set `history` to a random number other than 0, and all else to zero. */
    uint64_t history;   /* Until the status `has_history`: the id that a new history gets. */
    uint32_t recovery;  /* The cluster's last one when the map last had the history. */
    uint64_t settings_version; /* That of the same map. */
    bool is_settled;           /* The map has had this recorder's archive and limit. */
};

/* RECORDER_DONE: the cluster may be recorded. RECORDER_WAITS: not yet. RECORDER_FAILED: the status has the
 * recorder's end. Unless it is done, `failure` says why. */
enum recorder_step recorder_claim_check(struct recorder_claim *claim,
                                        struct recorder_context *context,
                                        const struct admin_history_head *head,
                                        struct recorder_failure *failure);

#endif /* TORC_ADMIN_SERVICES_RECORD_CLAIM_H */
