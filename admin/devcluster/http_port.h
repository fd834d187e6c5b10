/*
 * admin/devcluster/http_port -- gives the processes of a dev cluster their ports for http.listen.
 */
#ifndef TORC_ADMIN_DEVCLUSTER_HTTP_PORT_H
#define TORC_ADMIN_DEVCLUSTER_HTTP_PORT_H

#include <stdint.h>

/* Returns a free port of 127.0.0.1, or 0 if there is none. While the calling process lives, the system
 * gives that port to no connection and to no server that asks for any port. A server that names it can
 * listen on it, so a process finds its port again after a restart. */
uint16_t admin_http_port_reserve(void);

#endif /* TORC_ADMIN_DEVCLUSTER_HTTP_PORT_H */
