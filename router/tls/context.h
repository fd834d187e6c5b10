/*
 * router/tls/context -- a server's certificate and key, and its rules for clients, as they were when the
 * files were read. A context never changes: to renew a certificate, load another one.
 */
#ifndef TORC_ROUTER_TLS_CONTEXT_H
#define TORC_ROUTER_TLS_CONTEXT_H

#include <stdint.h>

#include "lib/base/bytes.h"
#include "lib/base/status.h"
#include "router/tls/text.h"

struct tls_context; /* Opaque. */

/* Whether a client must show a certificate. One that it shows must be valid, except with NO. */
enum tls_auth_clients { TLS_AUTH_CLIENTS_NO, TLS_AUTH_CLIENTS_YES, TLS_AUTH_CLIENTS_OPTIONAL };

struct tls_context_config {
    const char
        *cert_file; /* The server's certificate, and then those of intermediate authorities. */
    const char *key_file;
    const char *ca_cert_file; /* The authorities of clients. Not read with TLS_AUTH_CLIENTS_NO. */
    enum tls_auth_clients auth_clients;
};

enum { TLS_DATE_SIZE = 32 };

/* Reads the files. Any thread may call it. TORC_INVALID: `text` names the file by its setting, and
 * says what is wrong. */
enum torc_status tls_context_load(const struct tls_context_config *config, char text[TLS_TEXT_SIZE],
                                  struct tls_context **ret_context) TORC_MUST_CHECK;

struct tls_context_texts {
    struct base_bytes cert, key;
};
/* The same with the contents of cert_file and key_file, which then only name them in errors. */
enum torc_status tls_context_parse(const struct tls_context_config *config,
                                   const struct tls_context_texts *texts, char text[TLS_TEXT_SIZE],
                                   struct tls_context **ret_context) TORC_MUST_CHECK;

/* Streams that were made from the context stay usable. NULL is a no-op. */
void tls_context_free(struct tls_context *context);

/* Frees what OpenSSL keeps for the calling thread, which may still use this module afterwards. A thread that lives
 * until the process exits must call it after its work: OpenSSL's exit handler does not free the state of other threads. */
void tls_thread_release(void);

/* The earliest Unix time at which a certificate of cert_file expires. */
int64_t tls_context_expiry_s(const struct tls_context *context);
/* Writes that time like "2031-05-01T12:00:00Z". Returns `date`. */
const char *tls_context_expiry_date(const struct tls_context *context, char date[TLS_DATE_SIZE]);
/* Whether the server's own certificate is valid at this Unix time. If not, `text` says so. */
bool tls_context_is_current(const struct tls_context *context, int64_t now_s,
                            char text[TLS_TEXT_SIZE]);
/* Whether it is also meant for servers, and no intermediate certificate that it needs has expired. */
bool tls_context_is_usable(const struct tls_context *context, int64_t now_s,
                           char text[TLS_TEXT_SIZE]);

#endif /* TORC_ROUTER_TLS_CONTEXT_H */
