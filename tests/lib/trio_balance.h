/*
 * tests/lib/trio_balance -- a trio of three shards for tests of automatic balancing.
 */
#ifndef TORC_TESTS_LIB_TRIO_BALANCE_H
#define TORC_TESTS_LIB_TRIO_BALANCE_H

#include "tests/lib/trio_map.h"

/* Starts a trio in which node N leads shard N, and node 1 the placement group. */
struct trio *trio_balance_new(void);
void trio_balance_set(struct trio *trio, struct cluster_auto_balance settings);
/* Gives node 1 a USAGE with this body, in the name of node `from`. The node's own messages still count. */
enum torc_status trio_balance_forge(struct trio *trio, uint32_t from, struct base_bytes body);
enum torc_status trio_balance_forge_report(struct trio *trio, uint32_t from,
                                           Torc__Wire__UsageReport *report);

#endif /* TORC_TESTS_LIB_TRIO_BALANCE_H */
