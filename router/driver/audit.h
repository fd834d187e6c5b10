/*
 * router/driver/audit -- logs the core's records of logins, denials and administrative commands.
 */
#ifndef TORC_ROUTER_DRIVER_AUDIT_H
#define TORC_ROUTER_DRIVER_AUDIT_H

#include "router/router.h"

/* Opens the setting audit.file, unless it is empty. False: that has failed, and the log says why. */
bool router_audit_open(const char *id, const char *path);
/* For router_config.audit. The context is the router's id. */
void router_audit_log(const void *id, const struct router_audit *record);

#endif /* TORC_ROUTER_DRIVER_AUDIT_H */
