/*
 * router/driver/certificate -- keeps the router's TLS files loaded. It loads them again when they have
 * changed, and on SIGHUP. Files that are wrong leave the old ones in force.
 *
 * A thread of libuv's pool looks at the files and reads them, so a slow disk holds up no client.
 */
#ifndef TORC_ROUTER_DRIVER_CERTIFICATE_H
#define TORC_ROUTER_DRIVER_CERTIFICATE_H

#include <uv.h>

#include "router/tls/context.h"

struct router_certificate; /* Opaque. */

/* Loads the files, and watches them while the loop runs. All threads must block SIGHUP, and none may
 * wait for it. Borrows the texts of `files` for its life. TORC_INVALID: `text` says what is wrong. */
enum torc_status
router_certificate_new(uv_loop_t *loop, const struct tls_context_config *files,
                       char text[TLS_TEXT_SIZE],
                       struct router_certificate **ret_certificate) TORC_MUST_CHECK;
/* The files in force. Valid until the loop runs again. */
const struct tls_context *router_certificate_context(const struct router_certificate *certificate);
/* False while the files on disk are wrong, so that older ones are in force. */
bool router_certificate_is_fresh(const struct router_certificate *certificate);
/* Stops watching. The loop frees the certificate. */
void router_certificate_close(struct router_certificate *certificate);

#endif /* TORC_ROUTER_DRIVER_CERTIFICATE_H */
