/*
 * router/tls/context_int -- what streams need of a context.
 */
#ifndef TORC_ROUTER_TLS_CONTEXT_INT_H
#define TORC_ROUTER_TLS_CONTEXT_INT_H

#include <openssl/ssl.h>

#include "router/tls/context.h"

struct tls_context {
    SSL_CTX *ssl;
    int64_t from_s, until_s; /* When the server's own certificate is valid. */
    int64_t expiry_s;        /* The earliest end in its chain. */
    int64_t issuer_until_s;  /* When its issuer expires. INT64_MAX: the chain lacks the issuer. */
    bool is_for_servers;
};

/* Returns the earliest Unix time at which one of the certificates expires. */
int64_t tls_chain_expiry_s(STACK_OF(X509) * chain);

#endif /* TORC_ROUTER_TLS_CONTEXT_INT_H */
