/*
 * router/libtorc/driver/all_databases -- what torc-admin needs to restore a backup, or to follow a Redis. The requests of programs
 * know only database 0, and only strings.
 */
#ifndef TORC_ROUTER_LIBTORC_DRIVER_ALL_DATABASES_H
#define TORC_ROUTER_LIBTORC_DRIVER_ALL_DATABASES_H

#include "lib/base/status.h"
#include "router/torc.h"
#include "lib/wire/op.h"

struct libtorc_tool {
    bool is_loader; /* It may use a cluster that has the loading mark, and writes to no other. */
    uint64_t settings_version; /* Not 0: the loader's id names this version (lib/wire/loader.h). */
};

/* Like torc_open, but the handle publishes no keyspace notifications, and ignores quotas. */
enum torc_status libtorc_open(const struct torc_options *options, struct libtorc_tool tool,
                              char *text, struct torc **ret_torc) TORC_MUST_CHECK;
/* Like torc_request_new, for keys that name their databases (lib/base/key.h). */
struct torc_request *libtorc_request_new_whole_keys(void);
/* Appends any valid operation to such a request. The caller keeps the limits of a request.
 * The result of a FETCH of a collection has the bundle as its bytes, and the number WIRE_RESULT_COLLECTION. */
void libtorc_request_add_op(struct torc_request *request, const struct wire_op *op);
/* Like torc_count. */
enum torc_status libtorc_count_all_databases(struct torc *torc,
                                             const struct torc_call_options *options,
                                             uint64_t *ret_count) TORC_MUST_CHECK;
/*
 * Like torc_exec, for a loader under WIRE_MARK_FOLLOWS. `resp` has whole commands on keys, SELECTs and FUNCTIONs, and
 * begins in database 0. `guard` is a PUT with a condition, and takes effect together with them. Nothing does if the
 * condition fails (TORC_CONDITION), or if a command does: the reply is then that command's error.
 */
struct torc_reply *libtorc_exec_guarded(struct torc *torc, const struct wire_op *guard,
                                        struct base_bytes resp);
/* For the reply to a request that has run in one shard: how many SWAPDBs the cluster had had by then. */
uint64_t libtorc_reply_swaps(const struct torc_reply *reply);

#endif /* TORC_ROUTER_LIBTORC_DRIVER_ALL_DATABASES_H */
