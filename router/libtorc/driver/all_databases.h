/*
 * router/libtorc/driver/all_databases -- what torc-admin needs to restore a backup. For programs,
 * libtorc knows only database 0.
 */
#ifndef TORC_ROUTER_LIBTORC_DRIVER_ALL_DATABASES_H
#define TORC_ROUTER_LIBTORC_DRIVER_ALL_DATABASES_H

#include "base/status.h"
#include "router/torc.h"

/* Like torc_request_new, for keys that name their databases (base/key.h). */
struct torc_request *libtorc_request_new_whole_keys(void);
/* Like torc_count. */
enum torc_status libtorc_count_all_databases(struct torc *torc,
                                             const struct torc_call_options *options,
                                             uint64_t *ret_count) TORC_MUST_CHECK;

#endif /* TORC_ROUTER_LIBTORC_DRIVER_ALL_DATABASES_H */
