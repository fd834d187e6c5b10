/*
 * admin/client/births -- tells two clusters with the same id apart, for `status`
 * (docs/adr/0011-birth-of-a-cluster.md).
 *
 * `status` shows the older cluster. Nodes of the younger one count as not answering: their leaders
 * lead groups with the same numbers, and would hide that the older cluster has lost nodes.
 */
#ifndef TORC_ADMIN_CLIENT_BIRTHS_H
#define TORC_ADMIN_CLIENT_BIRTHS_H

#include <stdint.h>

#include "admin/cli/text.h"

struct admin_caller;

struct admin_birth {
    /* Unix time of `init`. 0: the version that made the cluster did not store it. */
    uint64_t made_ms;
    uint64_t hash; /* 0 if unknown. */
};

/* A sentence for each message that shows a birth. */
#define ADMIN_BIRTH_HELP "A birth is a fingerprint that a cluster gets when it is made"

/* Returns "made 2026-01-02T03:04:05Z, birth 0123456789abcdef". */
struct admin_text admin_birth_text(uint64_t made_ms, uint64_t birth);

/* Asks the node at this address to which cluster it belongs. All fields are 0 if it does not
 * answer. */
struct admin_birth admin_birth_ask(struct admin_caller *caller, const char *address,
                                   unsigned timeout_ms);

#endif /* TORC_ADMIN_CLIENT_BIRTHS_H */
