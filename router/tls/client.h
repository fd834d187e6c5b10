/*
 * router/tls/client -- the client's side of TLS, for a tool that connects to another server. It only turns bytes in
 * memory into other bytes, so the caller does all I/O, with its own deadlines.
 */
#ifndef TORC_ROUTER_TLS_CLIENT_H
#define TORC_ROUTER_TLS_CLIENT_H

#include "lib/base/builder.h"
#include "router/tls/text.h"

struct tls_client_context; /* Opaque. Several threads may use it at once. */
struct tls_client;         /* Opaque: one connection. */

struct tls_client_file {
    const char *role; /* Names the file in errors. */
    const char *path; /* NULL: there is no such file. */
};

struct tls_client_config {
    struct tls_client_file ca;        /* Without it, the system's CAs are trusted. */
    struct tls_client_file cert, key; /* Both or neither. */
};

/* Reads the files. NULL: `text` says what is wrong. */
struct tls_client_context *tls_client_context_load(const struct tls_client_config *config,
                                                   char text[TLS_TEXT_SIZE]);
void tls_client_context_free(struct tls_client_context *context); /* NULL is a no-op. */

/* `host` is a name or an IP address. The server is told a name, so that it can choose its certificate. */
struct tls_client *tls_client_new(const struct tls_client_context *context, const char *host);
void tls_client_free(struct tls_client *client); /* NULL is a no-op. */

enum tls_client_step {
    TLS_CLIENT_HANDSHAKING,
    TLS_CLIENT_READY, /* A trusted CA has signed the server's certificate. The caller checks its name. */
    TLS_CLIENT_CLOSED,
    /* After these, tls_client_failure has the reason. */
    TLS_CLIENT_UNTRUSTED, /* The client refuses the server's certificate. */
    TLS_CLIENT_REFUSED,   /* The server has sent an alert. */
    TLS_CLIENT_BROKEN,
};

/* Takes bytes from the server; the first call gets none. Appends their content to `plain`, and to `out` the
 * bytes that must go to the server. */
enum tls_client_step tls_client_take(struct tls_client *client, struct base_bytes input,
                                     struct base_builder *plain, struct base_builder *out);
const char *tls_client_failure(const struct tls_client *client); /* A static text. */

/* ---- After READY ---- */

/* Whether the server's certificate is for this name or IP address. */
bool tls_client_has_name(const struct tls_client *client, const char *host);
/* Appends the records for `plain` to `out`. False: the connection has failed. */
bool tls_client_encrypt(struct tls_client *client, struct base_bytes plain,
                        struct base_builder *out);

#endif /* TORC_ROUTER_TLS_CLIENT_H */
