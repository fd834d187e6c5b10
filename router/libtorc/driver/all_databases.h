/*
 * router/libtorc/driver/all_databases -- what torc-admin needs to restore a backup. The requests of programs
 * know only database 0, and only strings.
 */
#ifndef TORC_ROUTER_LIBTORC_DRIVER_ALL_DATABASES_H
#define TORC_ROUTER_LIBTORC_DRIVER_ALL_DATABASES_H

#include <stdbool.h>

#include "base/status.h"
#include "router/torc.h"
#include "wire/op.h"

/* Like torc_open, but the handle publishes no keyspace notifications. A loader may use a cluster that has the
 * loading mark, and writes to no other. */
enum torc_status libtorc_open(const struct torc_options *options, bool is_loader, char *text,
                              struct torc **ret_torc) TORC_MUST_CHECK;
/* Like torc_request_new, for keys that name their databases (base/key.h). */
struct torc_request *libtorc_request_new_whole_keys(void);
/* Appends any valid operation to such a request. The caller keeps the limits of a request. */
void libtorc_request_add_op(struct torc_request *request, const struct wire_op *op);
/* Like torc_count. */
enum torc_status libtorc_count_all_databases(struct torc *torc,
                                             const struct torc_call_options *options,
                                             uint64_t *ret_count) TORC_MUST_CHECK;

#endif /* TORC_ROUTER_LIBTORC_DRIVER_ALL_DATABASES_H */
