/*
 * router/libtorc/driver/all_databases -- what torc-admin needs to restore a backup. For programs,
 * libtorc knows only database 0.
 */
#ifndef TORC_ROUTER_LIBTORC_DRIVER_ALL_DATABASES_H
#define TORC_ROUTER_LIBTORC_DRIVER_ALL_DATABASES_H

#include <stdbool.h>

#include "base/status.h"
#include "router/torc.h"

/* Like torc_open. A loader may use a cluster that has the loading mark, and writes to no other. */
enum torc_status libtorc_open(const struct torc_options *options, bool is_loader, char *text,
                              struct torc **ret_torc) TORC_MUST_CHECK;
/* Like torc_request_new, for keys that name their databases (base/key.h). */
struct torc_request *libtorc_request_new_whole_keys(void);
/* Like torc_count. */
enum torc_status libtorc_count_all_databases(struct torc *torc,
                                             const struct torc_call_options *options,
                                             uint64_t *ret_count) TORC_MUST_CHECK;

#endif /* TORC_ROUTER_LIBTORC_DRIVER_ALL_DATABASES_H */
