/*
 * lib/monitor/driver/endpoint -- serves /metrics, /healthz and /readyz on the setting http.listen, and where
 * the setting metrics says. It writes the metrics that every process has, and asks its owner for the others.
 */
#ifndef TORC_LIB_MONITOR_DRIVER_ENDPOINT_H
#define TORC_LIB_MONITOR_DRIVER_ENDPOINT_H

#include <stdint.h>

#include <uv.h>

#include "lib/base/settings.h"
#include "lib/monitor/page.h"
#include "lib/net/net.h"

struct monitor_endpoint; /* Opaque. */

/* The endpoint borrows all pointers until it is closed. */
struct monitor_endpoint_config {
    const char
        *listen; /* The setting. NULL or "": the endpoint serves only while it is published. */
    /* For monitor_endpoint_publish: the address at which other machines reach the process, and the one whose
     * port counts. Both are as "10.0.0.1:7401", with or without "tcp://". */
    const char *public_address, *own_address;
    const char *
        advertised; /* An address with this machine's name for other machines. NULL or "": its host name. */
    bool shares_port;   /* Other processes may have the same own_address. */
    uint64_t node;      /* The node's number. 0: it has none yet. */
    const char *router; /* The router's id. NULL: the process is a node. */
    uint64_t memory_budget;
    const struct net *net;
    /* Returns NULL if the process is ready, or else the reason. */
    const char *(*why_not_ready)(void *context);
    void (*write_metrics)(void *context, struct monitor_page *page);
    void *context;
};

/* Adds a flaw to `flaws` unless the process may listen on this value of http.listen.
 * `may_be_open`: other machines may reach the address. */
void monitor_endpoint_check(const struct base_settings *settings, const char *listen,
                            bool may_be_open, struct base_settings_error *flaws);

/* False: the process cannot listen, and a log line says why. */
bool monitor_endpoint_open(uv_loop_t *loop, const struct monitor_endpoint_config *config,
                           struct monitor_endpoint **ret_endpoint);
/* Follows the setting metrics, and may be called again and again. Returns "", or why it cannot listen. The text is
 * valid until the next call. */
const char *monitor_endpoint_publish(struct monitor_endpoint *endpoint, bool publishes);
/* The published address, or else that of http.listen, or else "". Valid until the next publish. */
const char *monitor_endpoint_address(const struct monitor_endpoint *endpoint);
/* The same as a target for Prometheus: with the advertised host in the place of a wildcard. */
const char *monitor_endpoint_target(struct monitor_endpoint *endpoint);
/* The loop has to run once more afterwards. NULL is a no-op. */
void monitor_endpoint_close(struct monitor_endpoint *endpoint);

#endif /* TORC_LIB_MONITOR_DRIVER_ENDPOINT_H */
