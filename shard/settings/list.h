/*
 * shard/settings/list -- every setting of torc-shard, in the order of --help. The columns of a row are
 * described in lib/base/settings_list.h.
 *
 * The first word of a row says which code reads the setting. All of them are fields of struct
 * shard_driver_config, and the driver hands each core its own.
 *
 *   DRIVER  only shard/driver
 *   NODE    shard/node: a field of struct shard_node_config
 *   SHARD   shard/leader and shard/machine too: also a field of struct shard_machine_config. Nodes may
 *           have different values, so the outcome of an entry must not depend on such a setting.
 *   TIMING  shard/group: a field of struct shard_timing
 *
 * The cluster never stores what belongs to one machine (identity, addresses, paths, keys, sizes of memory), or
 * turns a safety check off. Only DRIVER and NODE rows can apply at once.
 */
#ifndef TORC_SHARD_SETTINGS_LIST_H
#define TORC_SHARD_SETTINGS_LIST_H

#include "lib/base/settings_list.h"

/* clang-format off */
#define SHARD_SETTINGS(DRIVER, NODE, SHARD, TIMING)                                                \
    DRIVER(uint64_t, node, "node", INTEGER, 0, UINT32_MAX, "0",                                    \
        "The number that the data directory must have. 0: any; a directory without one gets it "   \
        "from `torc-admin init`, `node add` or `node replace`.")                                   \
    DRIVER(uint8_t[BASE_SETTINGS_ID_SIZE], cluster, "cluster", ID, 0, 0, NULL,                     \
        "The cluster's id; the data directory was formatted for it. cluster_file can "             \
        "supply it.")                                                                              \
    DRIVER(char *, dir, "dir", STRING, 0, 0, NULL,                                                 \
        "The data directory, made by `torc-shard format`.")                                        \
    DRIVER(bool, format_if_empty, "format_if_empty", BOOL, 0, 0, "false",                          \
        "Format dir, without a number, if it exists and is empty. For containers: a disk that "    \
        "is not mounted looks empty too, and the node then starts as a new one.")                  \
    DRIVER(char *, listen, "listen", STRING, 0, 0, "tcp://127.0.0.1:7401",                         \
        "The IP address and port on which this node listens. [::] is all addresses, and * all of " \
        "IPv4. Other nodes, routers and tools may reach it by a host name.",                       \
        .check = check_address, .spell = net_address_spell_node)                                   \
    DRIVER(char *, advertise, "advertise", STRING, 0, 0, "",                                       \
        "The address that `torc-admin init`, `node add` and `node replace` put into the cluster "  \
        "map. It may have a host name. Empty: the address by which the tool reached the node.",    \
        .check = check_advertise, .spell = net_address_spell_node)                                 \
    DRIVER(char *, host, "host", STRING, 0, 0, "",                                                 \
        "The machine on which the node runs. Empty: the machine's host name.",                     \
        .check = check_host)                                                                       \
    DRIVER(char *, zone, "zone", STRING, 0, 0, "",                                                 \
        "The zone of that machine, such as a rack or a data centre. Empty: it has none.",          \
        .check = check_zone)                                                                       \
    DRIVER(struct base_settings_list, host_ports, "host_ports", LIST, 0, 0, "",                    \
        "The ports of all nodes on this machine, so that `torc-admin init` and `node add` need "   \
        "the address of only one of them. A change in the settings file needs no restart.",        \
        .check = check_port)                                                                       \
    DRIVER(char *, http_listen, "http.listen", STRING, 0, 0, "",                                   \
        "The IP address and port of /metrics, /healthz and /readyz, such as 127.0.0.1:9401. If "   \
        "the port is *, the system chooses one. Empty: they are not served.",                      \
        .spell = net_address_spell)                                                                \
    DRIVER(bool, metrics, "metrics", BOOL, 0, 0, "false",                                          \
        "Serve /metrics, /healthz and /readyz also at the IP address of listen, "                  \
        "without a login. The port is that of http.listen, or else the node's own plus 2000.",     \
        BASE_STORED_AT_ONCE)                                                                       \
    DRIVER(bool, http_remote, "http.remote", BOOL, 0, 0, "false",                                  \
        "Allow an address that other machines can reach for http.listen, and for nothing else.")   \
    DRIVER(char *, cluster_file, "cluster_file", STRING, 0, 0, "",                                 \
        "The file cluster.yaml, with the public half of the cluster key. The node reads it again " \
        "when it changes. Empty: the node uses no keys.")                                          \
    DRIVER(char *, key_file, "key_file", STRING, 0, 0, "",                                         \
        "The file with the cluster key. It must have mode 0600, and lie outside dir.")             \
    DRIVER(uint64_t, key_rollout, "key_rollout", INTEGER, 0, 2, "0",                               \
        "Only while keys are being turned on. 1: the node dials with its key and then without, "   \
        "and listens without. 2: it dials in both ways, and listens with its key.")                \
    DRIVER(bool, insecure, "insecure", BOOL, 0, 0, "false",                                        \
        "Allow addresses that other machines can reach for http.listen, and for listen without "   \
        "keys. Also allow users and passwords without keys. Without keys, whoever reaches listen " \
        "can read and write everything.")                                                          \
    DRIVER(int, log_level, "log.level", ENUM, 0, 0, "info",                                        \
        "Log lines below this level are left out. The log goes to standard error.",                \
        .names = levels,                                                                           \
        BASE_STORED_AT_ONCE)                                                                       \
    DRIVER(int, log_format, "log.format", ENUM, 0, 0, "logfmt",                                    \
        "json: each line of the log is one JSON object, with the same fields.",                    \
        .names = log_formats,                                                                      \
        BASE_STORED_AT_ONCE)                                                                       \
    DRIVER(char *, audit_file, "audit.file", STRING, 0, 0, "",                                     \
        "The file to which the node appends the changes that tools and routers ask for, without "  \
        "a rate limit. Empty: they go to the log.")                                                \
    DRIVER(uint64_t, memory, "memory", SIZE, BASE_MEMORY_MIN, UINT64_C(1) << 40, "auto",           \
        "Memory of the whole process, without the page cache. auto: half of the container's "      \
        "limit, or of the machine. The other sizes that are auto follow from it.")                 \
    NODE(uint64_t, log_size_max, "log_size_max", SIZE, 128 << 20, UINT64_C(1) << 50, "4GiB",       \
        "Size of the log past which it drops entries that a replica still lacks; that replica "    \
        "then gets a snapshot. For a replica that is being rebuilt, the log may grow to 16 "       \
        "times this size if the disk has room. At least 8 log segments and 4 times flush_bytes: "  \
        "1GiB is enough, unless these are changed.",                                               \
        BASE_STORED_AT_RESTART)                                                                    \
    NODE(uint64_t, replace_after_ms, "replace_after", DURATION, 0, UINT32_MAX, "600s",             \
        "When a node has been unreachable so long, its shards get new replicas on the nodes that " \
        "are left. Lost and damaged replicas are rebuilt after this time too, but after 15s at "   \
        "most. 0: only when an operator says so. Give all nodes the same value.",                  \
        BASE_STORED_AT_ONCE)                                                                       \
    NODE(bool, leader_balance, "leader_balance", BOOL, 0, 0, "true",                               \
        "A node that leads more than its share of the shards hands some over to other nodes.",     \
        BASE_STORED_AT_ONCE)                                                                       \
    NODE(bool, slow_handover, "slow_handover", BOOL, 0, 0, "true",                                 \
        "A node that is much slower than another hands its shards over.",                          \
        BASE_STORED_AT_ONCE)                                                                       \
    DRIVER(uint64_t, scrub_interval_ms, "scrub_interval",                                          \
        DURATION, 0, UINT64_C(365) * 24 * 3600 * 1000, "168h",                                     \
        "The node reads all its files once in this time, slowly and in the background, to find "   \
        "damage before a rebuild needs them. 0: never.",                                           \
        BASE_STORED_AT_RESTART)                                                                    \
    NODE(uint64_t, rebuild_rate_max, "rebuild_rate_max", RATE, 0, UINT64_C(1) << 40, "0",          \
        "Bytes per second that this node sends in snapshots. 0: full speed, or a share of the "    \
        "time while clients keep the node busy, but at least 8MiB for each CPU.",                  \
        BASE_STORED_AT_ONCE)                                                                       \
    NODE(uint64_t, flush_bytes, "flush_bytes", SIZE, 1 << 20, UINT64_C(1) << 40, "auto",           \
        "The state is written to disk after so many bytes of log, so that a start has no more "    \
        "than about twice as many to replay. auto: at most 128MiB.")                               \
    DRIVER(uint64_t, pool_bytes, "pool_bytes", SIZE, 64 << 20, UINT64_C(1) << 40, "auto",          \
        "Memory for entries that are under way: half for those of this node's leaders, half for "  \
        "those from other nodes. A start may take more for what it replays.")                      \
    TIMING(uint32_t, election_timeout_ms, "election_timeout_ms", DURATION, 50, 60000, "300ms",     \
        "How long a replica waits without hearing from its leader before it stands for "           \
        "election. After each change of leader, it draws a time of up to a third more.",           \
        BASE_STORED_AT_RESTART)                                                                    \
    TIMING(uint32_t, heartbeat_interval_ms, "heartbeat_interval_ms", DURATION, 10, 10000, "50ms",  \
        "Time between two heartbeats of a leader. At most a third of election_timeout_ms.",        \
        BASE_STORED_AT_RESTART)                                                                    \
    TIMING(uint32_t, retransmit_timeout_ms, "retransmit_timeout_ms",                               \
        DURATION, 10, 60000, "200ms",                                                              \
        "A leader sends entries again that a replica has not acknowledged for so long.",           \
        BASE_STORED_AT_RESTART)                                                                    \
    NODE(uint32_t, greeting_timeout_ms, "greeting_timeout_ms", DURATION, 0, 60000, "1s",           \
        "How long a start waits for all other nodes to say whether this node's disk is an older "  \
        "copy. Afterwards the node works with those that have answered, and keeps asking the rest.") \
    SHARD(uint64_t, request_time_max_ms, "request_time_max_ms", DURATION, 1000, 3600000, "60s",    \
        "Longest deadline of a request. The node remembers a request as long, so that a retry "    \
        "is not done twice.",                                                                      \
        BASE_STORED_AT_RESTART)                                                                    \
    SHARD(uint64_t, records_bytes_max, "records_bytes_max",                                        \
        SIZE, 1 << 20, UINT64_C(1) << 40, "auto",                                                  \
        "Size of what is remembered of the requests of one shard; past it, the node refuses "      \
        "requests as busy. auto: all shards share one part of the node's memory.")                 \
    DRIVER(uint64_t, state_cache_bytes, "state.cache_size",                                        \
        SIZE, 1 << 20, UINT64_C(1) << 40, "auto",                                                  \
        "Memory for blocks of the state that were read from disk: rows, indexes and filters.")     \
    DRIVER(uint64_t, state_row_cache_bytes, "state.row_cache_size",                                \
        SIZE, 4096, UINT64_C(1) << 40, "auto",                                                     \
        "Memory for the keys and values that clients read or wrote last. A quarter more goes "     \
        "into its index.")                                                                         \
    DRIVER(uint64_t, state_write_buffer_bytes, "state.write_buffer_size",                          \
        SIZE, 1 << 20, UINT64_C(1) << 40, "auto",                                                  \
        "Memory for changes of the state before they are written to disk; up to four times as "    \
        "much is in use. Nodes add up to 7/16, by their number, so that replicas do not write "    \
        "at the same time.")                                                                       \
    DRIVER(uint64_t, state_block_bytes, "state.block_size", SIZE, 4 << 10, 64 << 10, "16KiB",      \
        "Size of the blocks in new files of the state. A read from disk takes a whole block. "     \
        "Smaller blocks need larger indexes in state.cache_size.")                                 \
    DRIVER(char *, state_free_size_min, "state.free_size_min", STRING, 0, 0, "auto",               \
        "With less free on its disk the node counts as full, and leads no shard while another "    \
        "node has room. With too many full nodes a shard takes no writes that add data. A size "   \
        "such as 2GiB; 0: never full; auto: a tenth of the disk, at most 2GiB.",                   \
        .check = check_free_size,                                                                  \
        BASE_STORED_AT_ONCE)
/* clang-format on */

#endif /* TORC_SHARD_SETTINGS_LIST_H */
