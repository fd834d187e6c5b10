/*
 * tls/context_int -- what streams need of a context.
 */
#ifndef TORC_TLS_CONTEXT_INT_H
#define TORC_TLS_CONTEXT_INT_H

#include <openssl/ssl.h>

#include "tls/context.h"

struct tls_context {
    SSL_CTX *ssl;
    int64_t from_s, until_s; /* When the server's own certificate is valid. */
    int64_t expiry_s;        /* The earliest end in its chain. */
};

#endif /* TORC_TLS_CONTEXT_INT_H */
