/*
 * ring/cluster/driver/follower -- makes the settings of a node or a router follow those that the cluster stores.
 * It writes the values into the process's settings, logs what happens to each, and makes the report that
 * tools read. The driver hands the new values to its cores.
 */
#ifndef TORC_RING_CLUSTER_DRIVER_FOLLOWER_H
#define TORC_RING_CLUSTER_DRIVER_FOLLOWER_H

#include "lib/base/bytes.h"
#include "lib/base/settings.h"
#include "ring/cluster/config.h"

enum { CLUSTER_FOLLOWER_REPORT_SIZE_MAX = 4096 };

struct cluster_follower; /* Opaque. */

/* Borrows the settings, which need base_settings_store_with. */
struct cluster_follower *cluster_follower_new(struct base_settings *settings,
                                              enum cluster_program program);
void cluster_follower_free(struct cluster_follower *follower); /* NULL is a no-op. */
/* Sets the first field of the log lines, such as "node=1". */
void cluster_follower_name(struct cluster_follower *follower, const char *who);

/* Takes the stored settings, as base_settings_take_stored does. False: there is nothing new. */
bool cluster_follower_take(struct cluster_follower *follower, const struct cluster_config *config,
                           bool is_starting);
/* The stored settings that were taken last. */
const struct cluster_config *cluster_follower_config(const struct cluster_follower *follower);

/* In the next three functions, `name` must be a setting of the process. */

/* Whether the last take has changed the setting. */
bool cluster_follower_changed(const struct cluster_follower *follower, const char *name);
/* Tells why the driver cannot put the setting into force. "": it can. */
void cluster_follower_fail(struct cluster_follower *follower, const char *name, const char *why);
/* Tells the value that a client has given the setting with CONFIG SET. "": none has. */
void cluster_follower_override(struct cluster_follower *follower, const char *name,
                               const char *value);

/* Returns a packed ConfigReport, which is valid until the next call. `http`: where metrics are served. */
struct base_bytes cluster_follower_report(struct cluster_follower *follower, const char *http);

#endif /* TORC_RING_CLUSTER_DRIVER_FOLLOWER_H */
