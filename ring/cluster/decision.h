/*
 * ring/cluster/decision -- says in one sentence why something was moved. The nodes' logs, torc-admin and the
 * console all show this sentence.
 */
#ifndef TORC_RING_CLUSTER_DECISION_H
#define TORC_RING_CLUSTER_DECISION_H

#include "ring/cluster/balancing.h"

enum { CLUSTER_DECISION_TEXT_SIZE = 384 };

/*
 * Writes, and returns, a sentence without the decision's number and time, and without a capital or a full stop:
 *
 *   automatic balancing decided to move 12 vnodes (1.4 GiB) to even out the load: shard 3 had 1.66 times
 *   its share of the load after an imbalance of 10 min 0 s, and the plan leaves no shard above 1.04 times
 *   its share
 *
 * The fields may have any values. A figure that is 0 is left out. A before_per_mille of UINT32_MAX means
 * that the subject has no share, and is to be emptied.
 */
const char *cluster_format_decision(const struct cluster_decision *decision,
                                    char text[CLUSTER_DECISION_TEXT_SIZE]);
/* The same for a decision that is only recommended: "move 12 vnodes (1.4 GiB) to even out...". */
const char *cluster_format_recommendation(const struct cluster_decision *decision,
                                          char text[CLUSTER_DECISION_TEXT_SIZE]);

/* The names that options, JSON and logs use. A value from a later version is "unknown". */
const char *cluster_cause_name(uint32_t cause);     /* operator, automatic, grow, shrink, cancel */
const char *cluster_moved_name(uint32_t moves);     /* vnodes, replicas, leaders */
const char *cluster_measure_name(uint32_t measure); /* vnodes, size, load */
const char *cluster_auto_mode_name(uint32_t mode);  /* off, recommend, on */

#endif /* TORC_RING_CLUSTER_DECISION_H */
