/*
 * router/settings/list -- every setting of torc-router, in the order of --help. The columns of a row are
 * described in lib/base/settings_list.h.
 *
 * The first word of a row says which code reads the setting. All of them are fields of struct
 * router_driver_config, and the driver hands each core its own.
 *
 *   DRIVER   only router/driver
 *   ROUTER   connections, commands, transactions and scripts: a field of struct router_config
 *   COURIER  router/courier: a field of struct router_courier_config
 *
 * A router gets the stored settings with the map, when it runs already. So the cluster stores only settings
 * that apply at once.
 */
#ifndef TORC_ROUTER_SETTINGS_LIST_H
#define TORC_ROUTER_SETTINGS_LIST_H

#include "lib/base/settings_list.h"

/* The version of Redis that routers report (docs/understand/clients.md#the-reported-version). */
#define ROUTER_REDIS_VERSION "8.6.0"

#define ROUTER_MASTER_NAME "mymaster"

/* clang-format off */
#define ROUTER_SETTINGS(DRIVER, ROUTER, COURIER)                                                   \
    DRIVER(char *, id, "id", STRING, 0, 0, "r1",                                                   \
        "The name of this router in its own log, in errors, and in `torc-admin status`.")          \
    DRIVER(char *, zone, "zone", STRING, 0, 0, "",                                                 \
        "The zone that `torc-admin status` shows for this router. Empty: the zone of a node on "   \
        "the same machine, if there is one.",                                                      \
        .check = check_zone)                                                                       \
    DRIVER(uint8_t[BASE_SETTINGS_ID_SIZE], cluster, "cluster", ID, 0, 0, NULL,                     \
        "The cluster's id. `torc-admin status` shows it.")                                         \
    DRIVER(struct base_settings_list, seeds, "seeds", LIST, 1, 0, NULL,                            \
        "Addresses of some nodes of the cluster, at least one. The router learns the other "       \
        "nodes from them. With several seeds it can start while one of them is down.",             \
        .check = check_seed, .spell = net_address_spell_node)                                      \
    DRIVER(char *, known_nodes_file, "known_nodes_file", STRING, 0, 0, "",                         \
        "A file in which the router keeps the addresses of up to 16 nodes. At its next start it "  \
        "asks them beside the seeds, which may have left the cluster. The systemd unit sets it.")  \
    DRIVER(char *, resp_listen, "resp.listen", STRING, 0, 0, "127.0.0.1:7379",                     \
        "The address to which Redis clients connect without TLS. If the port is *, the system "    \
        "chooses one. Empty: the router has only resp.tls_listen or unixsocket.",                  \
        .check = check_listen, .spell = net_address_spell)                                         \
    DRIVER(char *, resp_tls_listen, "resp.tls_listen", STRING, 0, 0, "",                           \
        "The address to which Redis clients connect with TLS. The host [::] is all addresses, "    \
        "and * all of IPv4. Empty: there is no such port.",                                        \
        .check = check_listen, .spell = net_address_spell)                                         \
    DRIVER(char *, unix_socket, "unixsocket", STRING, 0, 0, "",                                    \
        "The absolute path of a Unix socket to which Redis clients of this machine connect, "      \
        "without TLS. Its directory must exist. Empty: there is no such socket.",                  \
        .check = check_socket_path)                                                                \
    DRIVER(char *, unix_socket_mode, "unixsocketperm", STRING, 0, 0, "600",                        \
        "The mode of that socket, in octal. A client needs the right to write to it.",             \
        .check = check_socket_mode)                                                                \
    DRIVER(char *, resp_advertise, "resp.advertise", STRING, 0, 0, "",                             \
        "The address that `torc-admin status` shows for this router, if clients reach it by a "    \
        "name, through NAT or through a load balancer. Empty: its TLS port, or else its plain "    \
        "port. Sentinel clients get this address as that of the master.",                          \
        .check = check_advertise, .spell = spell_advertise)                                        \
    DRIVER(char *, resp_cluster_listen, "resp.cluster_listen", STRING, 0, 0, "",                   \
        "The address to which clients for Redis Cluster and Sentinel connect. It has TLS if "      \
        "resp.tls_listen is set. No other router may share it. Empty: there is no such port.",     \
        .check = check_listen, .spell = net_address_spell)                                         \
    DRIVER(char *, resp_cluster_advertise, "resp.cluster_advertise", STRING, 0, 0, "",             \
        "The host and port at which those clients reach this very router. Empty: the host of "     \
        "resp.advertise or else of resp.cluster_listen, with the port of the latter.",             \
        .check = check_advertise, .spell = spell_advertise)                                        \
    DRIVER(char *, resp_moved, "resp.moved", STRING, 0, 0, "always",                               \
        "It has no effect, and takes only the value always: the cluster port always replies "      \
        "MOVED to a key of another router, as Redis Cluster does.",                                \
        .check = check_moved,                                                                      \
        BASE_STORED_AT_ONCE)                                                                       \
    DRIVER(char *, master_name, "sentinel.master_name", STRING, 0, 0, ROUTER_MASTER_NAME,          \
        "The name by which Sentinel clients ask for the master.",                                  \
        .check = check_master_name,                                                                \
        BASE_STORED_AT_ONCE)                                                                       \
    DRIVER(bool, resp_reuse_port, "resp.reuse_port", BOOL, 0, 0, "false",                          \
        "Routers of one user that all have this setting may listen on the same ports, and the "    \
        "system deals new clients out to them (SO_REUSEPORT).")                                    \
    DRIVER(char *, tls_cert_file, "tls-cert-file", STRING, 0, 0, "",                               \
        "A PEM file with the router's certificate, followed by those of intermediate "             \
        "CAs. The router loads the TLS files again when they change.")                             \
    DRIVER(char *, tls_key_file, "tls-key-file", STRING, 0, 0, "",                                 \
        "A PEM file with the private key of that certificate, without a passphrase.")              \
    DRIVER(char *, tls_ca_cert_file, "tls-ca-cert-file", STRING, 0, 0, "",                         \
        "A PEM file with the CAs that sign the certificates of clients.")                          \
    DRIVER(int, tls_auth_clients, "tls-auth-clients", ENUM, 0, 0, "yes",                           \
        "Whether a TLS client needs a certificate. optional: it needs none, but one that it "      \
        "shows must be valid.",                                                                    \
        .names = auth_clients)                                                                     \
    DRIVER(char *, redis_version, "redis_version", STRING, 0, 0, "",                               \
        "The version of Redis that HELLO, INFO and scripts name. Below 7.2.0, scores and the "     \
        "lag of a stream's group are as in Redis 7.0. It changes nothing else. Empty: "            \
        ROUTER_REDIS_VERSION ".",                                                                  \
        .check = check_version,                                                                    \
        BASE_STORED_AT_ONCE)                                                                       \
    ROUTER(int, xinfo_version, "xinfo_version", ENUM, 0, 0, "7.0",                                 \
        "The version of Redis whose fields XINFO shows. Older clients refuse newer fields.",       \
        .names = xinfo_versions,                                                                   \
        BASE_STORED_AT_ONCE)                                                                       \
    DRIVER(char *, http_listen, "http.listen", STRING, 0, 0, "",                                   \
        "The IP address and port of /metrics, /healthz and /readyz, such as 127.0.0.1:9379. If "   \
        "the port is *, the system chooses one. Empty: they are not served.",                      \
        .spell = net_address_spell)                                                                \
    DRIVER(bool, metrics, "metrics", BOOL, 0, 0, "false",                                          \
        "Serve /metrics, /healthz and /readyz also at the IP address of the Redis port, "          \
        "without a login. The port is that of http.listen, or else the router's own plus 2000.",   \
        BASE_STORED_AT_ONCE)                                                                       \
    DRIVER(bool, http_remote, "http.remote", BOOL, 0, 0, "false",                                  \
        "Allow an address that other machines can reach for http.listen, and for nothing else.")   \
    DRIVER(bool, insecure, "insecure", BOOL, 0, 0, "false",                                        \
        "Allow addresses that other machines can reach. Everyone who reaches them can read and "   \
        "write all data.")                                                                         \
    DRIVER(char *, cluster_file, "cluster_file", STRING, 0, 0, "",                                 \
        "The file cluster.yaml, with the public half of the cluster key. It supplies cluster and " \
        "seeds unless they are set. The router reads it again when it changes. Empty: the router " \
        "uses no keys.")                                                                           \
    DRIVER(char *, key_file, "key_file", STRING, 0, 0, "",                                         \
        "The file with the router's access key. It must have mode 0600.")                          \
    DRIVER(uint64_t, key_rollout, "key_rollout", INTEGER, 0, 2, "0",                               \
        "Only while keys are being turned on. 1 or 2: the router dials with its key, and then "    \
        "without.")                                                                                \
    DRIVER(int, log_level, "log.level", ENUM, 0, 0, "info",                                        \
        "The lowest level of lines in the log. The log goes to standard error.",                   \
        .names = levels,                                                                           \
        BASE_STORED_AT_ONCE)                                                                       \
    DRIVER(int, log_format, "log.format", ENUM, 0, 0, "logfmt",                                    \
        "json: each line of the log is one JSON object, with the same fields.",                    \
        .names = log_formats,                                                                      \
        BASE_STORED_AT_ONCE)                                                                       \
    DRIVER(char *, audit_file, "audit.file", STRING, 0, 0, "",                                     \
        "The file to which the router appends logins, denials and administrative commands, "       \
        "without a rate limit. Empty: they go to the log.")                                        \
    DRIVER(uint64_t, memory, "memory", SIZE, BASE_MEMORY_MIN, UINT64_C(1) << 40, "auto",           \
        "Memory of the whole process. auto: half of the container's limit, or of the machine. "    \
        "The other sizes that are auto follow from it.")                                           \
    COURIER(uint32_t, request_timeout_ms, "request_timeout_ms",                                    \
        DURATION, 10, ROUTER_TIMEOUT_MS_MAX, "5s",                                                 \
        "How long a command may take. Then the client gets an error that says whether a write "    \
        "was done, was not done, or may have been done. At most 7/8 of the nodes' "                \
        "request_time_max_ms. A write that a leader has taken may wait 5/4 as long again.",        \
        BASE_STORED_AT_ONCE)                                                                       \
    COURIER(uint32_t, silence_ms, "silence_timeout_ms", DURATION, 10, 60000, "150ms",              \
        "When a leader has not answered for so long, the router asks it and the other replicas "   \
        "which node leads now.",                                                                   \
        BASE_STORED_AT_ONCE)                                                                       \
    COURIER(int, confirm_reads, "confirm_reads", ENUM, 0, 0, "auto",                               \
        "Whether the router asks other voters to confirm a read while the leader answers it, "     \
        "which saves the leader's round. auto: while at most four operations are under way, "      \
        "where it takes no further message, or where the leader is a millisecond or more away. "   \
        "Reads are linearizable with every value.",                                                \
        .names = confirm_modes)                                                                    \
    COURIER(uint32_t, read_linger_us, "read_linger_us", MICROSECONDS, 0, 10000, "500",             \
        "While eight or more reads are under way, further reads wait for up to so many "           \
        "microseconds after the last ones were sent, so that they share their messages. The "      \
        "router's timer may round that up to a millisecond. 0: reads never wait.",                 \
        BASE_STORED_AT_ONCE)                                                                       \
    DRIVER(uint64_t, drain_timeout_ms, "drain_timeout_ms", DURATION, 0, 600000, "5s",              \
        "How long the router waits for commands under way before it stops.",                       \
        BASE_STORED_AT_ONCE)                                                                       \
    ROUTER(uint32_t, clients_max, "clients_max", INTEGER, 1, 1000000, "10000",                     \
        "The highest number of client connections. Further clients get an error. The last "        \
        "sixteenth, but at most 8, are kept for clients on the router's own machine. If the limit "\
        "on open files (ulimit -n) allows fewer, the router starts with a lower number and a "     \
        "line in the log.",                                                                        \
        BASE_STORED_AT_ONCE)                                                                       \
    ROUTER(uint32_t, client_inflight_max, "client_inflight_max", INTEGER, 1, 1000000, "4096",      \
        "How many commands of one client may wait for an answer. While there are so many, the "    \
        "router reads nothing more from the client.",                                              \
        BASE_STORED_AT_ONCE)                                                                       \
    ROUTER(int, pipeline_order, "pipeline_order", ENUM, 0, 0, "auto",                              \
        "Which commands of one connection take effect in the order in which they were sent. "      \
        "strict: all, as in one Redis; on the cluster port, those of one slot. keys: only those "  \
        "on a common key, which is faster. auto: the same as strict. CLIENT ORDER chooses for "    \
        "one connection.",                                                                         \
        .names = pipeline_orders,                                                                  \
        BASE_STORED_AT_ONCE)                                                                       \
    ROUTER(size_t, client_output_pause, "client_output_pause", SIZE, 1024, 1 << 30, "1MiB",        \
        "Unread replies of one client. Past it, the client's next commands wait, and the router "  \
        "does not read more of them as long as the client reads replies.",                         \
        BASE_STORED_AT_ONCE)                                                                       \
    ROUTER(size_t, client_output_max, "client_output_max", SIZE, 1024, 1 << 30, "auto",            \
        "Unread replies of one client. Past it, the router closes the client. A value below "      \
        "client_output_pause counts as that. auto: at most 256MiB.",                               \
        BASE_STORED_AT_ONCE)                                                                       \
    ROUTER(size_t, client_input_max, "client_input_max", SIZE, 1024, 1 << 30, "auto",              \
        "Commands that the router keeps for a client that sends them and reads no replies, as "    \
        "programs do that write a whole pipeline first. Past it, and after 10 seconds in which "   \
        "the client has read nothing, the client gets an error and is closed. auto: at most "      \
        "128MiB, which is enough for 1,000,000 GETs of 100 bytes.",                                \
        BASE_STORED_AT_ONCE)                                                                       \
    ROUTER(size_t, clients_size_max, "clients_size_max",                                           \
        SIZE, 1 << 20, UINT64_C(1) << 40, "auto",                                                  \
        "Memory for commands and unread replies of all clients. Past it, the router closes the "   \
        "client that has the most, except clients with CLIENT NO-EVICT. auto: at most 1GiB.")      \
    COURIER(uint32_t, inflight_max, "inflight_max", INTEGER, 1, 16000000, "65536",                 \
        "How many operations of all clients may wait for an answer. Past it, clients wait.")       \
    COURIER(size_t, inflight_size_max, "inflight_size_max",                                        \
        SIZE, 16 << 20, UINT64_C(1) << 40, "auto",                                                 \
        "The same in bytes of keys and values. auto: at most 256MiB.")                             \
    ROUTER(size_t, transaction_size_max, "transaction_size_max",                                   \
        SIZE, 16 << 20, 1 << 30, "auto",                                                           \
        "Memory for the queued commands of a MULTI, for the values that a transaction or script "  \
        "reads, and for its replies. Past it, the transaction fails with an error and does "       \
        "nothing. The values of all transactions together may take twice as much; further "        \
        "transactions wait. auto: at most 256MiB.")                                                \
    ROUTER(uint32_t, long_timeout_ms, "long_timeout_ms", MILLISECONDS, 0, 3600000, "120000",       \
        "A long transaction, which has more than 4096 keys or request_size_max bytes, fails after " \
        "so many milliseconds, and then has done nothing. 0: each commit must fit into one "       \
        "request, and into request_timeout_ms.",                                                   \
        BASE_STORED_AT_ONCE)                                                                       \
    ROUTER(size_t, script_memory_max, "script_memory_max",                                         \
        SIZE, 16 << 20, UINT64_C(1) << 40, "auto",                                                 \
        "Memory for all Lua scripts that run. Past it, a script fails with an error and does "     \
        "nothing. Cached scripts may take a quarter as much. auto: at most 256MiB.")               \
    ROUTER(size_t, cache_size_max, "cache_size_max", SIZE, 1 << 20, UINT64_C(1) << 40, "auto",     \
        "Memory for the results that the router keeps for connections with CLIENT READCACHE. "     \
        "Past it, the router drops those that were not read lately.")                              \
    /* These have the names of Redis, since tools ask for them with CONFIG GET. */                 \
    ROUTER(uint32_t, databases, "databases", INTEGER, 1, BASE_DATABASES_MAX, "16",                 \
        "How many databases clients can SELECT. Keys of further databases stay stored.",           \
        BASE_STORED_AT_ONCE)                                                                       \
    ROUTER(uint32_t, idle_timeout_s, "timeout", SECONDS, 0, INT32_MAX, "0",                        \
        "The router closes a client that has sent and read nothing for so many seconds, unless "   \
        "it is subscribed or waits for a command. 0: never.",                                      \
        BASE_STORED_AT_ONCE)                                                                       \
    ROUTER(bool, pop_receipts, "pop_receipts", BOOL, 0, 0, "false",                                \
        "Blocking pops deliver at least once: if a router dies before its client has taken an "    \
        "element over, the element goes back to its key.",                                         \
        BASE_STORED_AT_ONCE)                                                                       \
    ROUTER(uint32_t, script_time_max_ms, "busy-reply-threshold", MILLISECONDS, 1, 3600000, "5000", \
        "A script is stopped after so many milliseconds, and then has done nothing. A long "       \
        "transaction has long_timeout_ms instead.",                                                \
        BASE_STORED_AT_ONCE)                                                                       \
    ROUTER(uint32_t, tracked_keys_max, "tracking-table-max-keys",                                  \
        INTEGER, 0, INT32_MAX, "1000000",                                                          \
        "How many keys the router remembers for CLIENT TRACKING. Past it, or past a quarter of "   \
        "clients_size_max, it invalidates the oldest. 0: only the memory limits them.",            \
        BASE_STORED_AT_ONCE)                                                                       \
    ROUTER(int64_t, slowlog_slower_than_us, "slowlog-log-slower-than",                             \
        MICROSECONDS, 0, 1000000000, "10000",                                                      \
        "SLOWLOG keeps commands that took so many microseconds or more. 0: all commands.",         \
        BASE_STORED_AT_ONCE)                                                                       \
    ROUTER(uint32_t, slowlog_entries_max, "slowlog-max-len", INTEGER, 0, 65536, "128",             \
        "How many commands SLOWLOG keeps, the newest ones. Each takes up to 5 KB. 0: none.",       \
        BASE_STORED_AT_ONCE)
/* clang-format on */

#endif /* TORC_ROUTER_SETTINGS_LIST_H */
