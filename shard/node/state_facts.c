#include "shard/node/state_facts.h"

#include "shard/node/node_int.h"

BASE_COUNTER(shard_node_counters, memory_resident, "memory_resident", GAUGE, "bytes",
             "Resident memory of the process, measured once per second.");

void shard_node_memory_facts(struct shard_node *node, uint64_t resident_bytes)
{
    node->core.counters.memory_resident = resident_bytes;
}

BASE_COUNTER(shard_node_counters, state_gets, "state_gets", TOTAL, "reads",
             "Reads of single rows that RocksDB was asked for, also of rows that do not exist.");
BASE_COUNTER(shard_node_counters, filter_absent, "filter_absent", TOTAL, "reads",
             "Reads that the filter of new keys has answered without RocksDB.");
BASE_COUNTER(shard_node_counters, filter_used_percent, "filter_used_percent", GAUGE, "percent",
             "How full the filter of new keys is.");
BASE_COUNTER(shard_node_counters, filter_overflows, "filter_overflows", TOTAL, "times",
             "The filter of new keys was full, and has forgotten all vnodes that have rows.");

void shard_node_state_facts(struct shard_node *node, uint64_t gets,
                            struct store_filter_stats filter)
{
    node->core.counters.state_gets = gets;
    node->core.counters.filter_absent = filter.absent;
    node->core.counters.filter_used_percent = filter.used_percent;
    node->core.counters.filter_overflows = filter.overflows;
}
