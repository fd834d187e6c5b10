/*
 * admin/cli/protocols -- the options that choose consensus and commit protocols, and the names that
 * commands print for them.
 */
#ifndef TORC_ADMIN_CLI_PROTOCOLS_H
#define TORC_ADMIN_CLI_PROTOCOLS_H

#include <stdint.h>

#include "admin/cli/options.h"

/* The protocols of a new cluster. All zero: the defaults. */
struct admin_protocols {
    uint32_t consensus; /* enum cluster_consensus, or 0. */
    uint32_t commit;    /* enum cluster_commit. */
};

struct admin_protocol_options {
    const char *consensus, *commit; /* NULL: not given. */
    bool experimental;
};

/* clang-format off */
#define ADMIN_PROTOCOL_OPTIONS(given)                                                              \
    ADMIN_TEXT_OPTION("--consensus", "NAME",                                                       \
        "paxos or raft: how the replicas of each shard agree, for ever (paxos)",                   \
        &(given).consensus),                                                                       \
    ADMIN_TEXT_OPTION("--commit", "NAME",                                                          \
        "2pc or 3pc: how transactions over several shards commit, for ever (2pc)",                 \
        &(given).commit),                                                                          \
    ADMIN_FLAG_OPTION("--experimental",                                                            \
        "allow --commit 3pc, which is for study only", &(given).experimental)
/* clang-format on */

#define ADMIN_THREE_PHASE_WARNING                                                                  \
    "this cluster uses three-phase commit, which is experimental: it is unsafe under network "     \
    "partitions, and costs each transaction an extra round. Keep no data in it that matters"

/* Finds the number from `first` to `last` that has this name. */
bool admin_name_find(const char *name, const char *(*name_of)(uint32_t), uint32_t first,
                     uint32_t last, uint32_t *ret_number);

/* Read the options. Return 0, or 2 after they have printed what is wrong. A consensus that was not
 * given is 0. */
int admin_consensus_option(const char *given, uint32_t *ret_consensus);
int admin_protocol_options(const struct admin_protocol_options *given,
                           struct admin_protocols *ret_protocols);

/* Return "paxos" or "raft", and "2pc" or "3pc". "unknown": a protocol of a newer version. Consensus
 * 0 is the default. */
const char *admin_consensus_name(uint32_t consensus);
const char *admin_commit_name(uint32_t commit);
/* Do the reverse. False: no protocol has this name. */
bool admin_consensus_find(const char *name, uint32_t *ret_consensus);
bool admin_commit_find(const char *name, uint32_t *ret_commit);

#endif /* TORC_ADMIN_CLI_PROTOCOLS_H */
