/*
 * router/driver/clients -- the sockets of Redis clients. It accepts them, hands their bytes to the
 * core, and carries out the core's actions. It decrypts and encrypts the bytes of the TLS port, so the
 * core sees only plain ones.
 */
#ifndef TORC_ROUTER_DRIVER_CLIENTS_H
#define TORC_ROUTER_DRIVER_CLIENTS_H

#include <stddef.h>
#include <stdint.h>

#include <uv.h>

#include "lib/base/status.h"
#include "lib/wire/routers.h"
#include "router/router.h"
#include "router/tls/context.h"

struct router_clients; /* Opaque. */

enum { ROUTER_CLIENTS_TEXT_SIZE = TLS_TEXT_SIZE };

enum router_port {
    ROUTER_PORT_PLAIN,
    ROUTER_PORT_TLS,
    ROUTER_PORT_CLUSTER,
    ROUTER_PORT_UNIX,
    ROUTER_PORT_COUNT
};

struct router_clients_config {
    /* "127.0.0.1:7379". Two of the three may be NULL or empty, and then have no port. */
    const char *listen, *tls_listen;
    const char *unix_path; /* Its clients are served like those of `listen`. */
    unsigned unix_mode;
    const char *cluster_listen;    /* May be NULL or empty. It has TLS if tls_listen is set. */
    bool reuse_port;               /* Other routers may listen on the first two too. */
    struct tls_context_config tls; /* Its texts are borrowed until router_clients_close. */
    bool insecure; /* TLS clients of other machines need neither a certificate nor a password. */
    uint32_t clients_max;
    size_t clients_size_max; /* The setting. It limits the number of TLS clients and handshakes. */
    /* Called before each call of the core. It must call router_turn, once in a turn, and make sure
     * that router_ready is called before the loop waits. */
    void (*on_event)(void *context);
    void *context;
};

/* Listens for clients. Call router_clients_set_router before the loop runs. The addresses are
 * borrowed until the call returns. TORC_INVALID: an address or a TLS file is wrong. TORC_LOCKED: an
 * address is in use. TORC_IO: the system refused it. `text` then says what is wrong, and the loop
 * must run to free the rest. With TLS, SIGHUP is taken as in router/driver/certificate.h. */
enum torc_status router_clients_new(uv_loop_t *loop, const struct router_clients_config *config,
                                    char text[ROUTER_CLIENTS_TEXT_SIZE],
                                    struct router_clients **ret_clients) TORC_MUST_CHECK;
/* "127.0.0.1:7379", with the real port: the plain one if there is one, else that of TLS, else "PATH:0". Valid until
 * router_clients_free. */
const char *router_clients_address(const struct router_clients *clients);
/* The same for one of the ports, until router_clients_stop_accepting. "": there is no such port. */
const char *router_clients_port(const struct router_clients *clients, enum router_port port);
/* The Unix time at which the certificate in force expires. 0: there is no TLS port. */
uint64_t router_clients_expiry_s(const struct router_clients *clients);
/* The part of clients_size_max that is left for the core when handshakes have theirs. */
size_t router_clients_core_size_max(const struct router_clients *clients);
enum wire_router_refusal router_clients_refusal(const struct router_clients *clients);
/* Says the same in words, or returns NULL. Valid until the next call. */
const char *router_clients_trouble(struct router_clients *clients);
/* Adds that, and the metrics of TLS, also if it is off. */
void router_clients_metrics(const struct router_clients *clients, struct monitor_page *page);
/* Sets the core that gets the clients' bytes. It is borrowed until router_clients_free. */
void router_clients_set_router(struct router_clients *clients, struct router *router);
/* Follows a new clients_max of the core. */
void router_clients_set_max(struct router_clients *clients, uint32_t clients_max);
/* Carries out the actions of a router_ready. True: call router_ready again in this turn. */
bool router_clients_act(struct router_clients *clients, const struct router_action *actions,
                        size_t count);
/* Tells the core how much these clients have not read. True: as above. */
bool router_clients_report_unread(struct router_clients *clients, const uint32_t *connections,
                                  size_t count);
/* Refuses new clients from now on. Connected clients stay. */
void router_clients_stop_accepting(struct router_clients *clients);
/* Begins to close all sockets. Run the loop to its end before router_clients_free. */
void router_clients_close(struct router_clients *clients);
/* NULL is a no-op. */
void router_clients_free(struct router_clients *clients);

#endif /* TORC_ROUTER_DRIVER_CLIENTS_H */
