/*
 * router/tls/inspect -- tells what clients will make of a server's certificate, for tools that install one.
 */
#ifndef TORC_ROUTER_TLS_INSPECT_H
#define TORC_ROUTER_TLS_INSPECT_H

#include "router/tls/context.h"

/* Whether a client that dials this name or IP address accepts the certificate's names. */
bool tls_inspect_has_name(const struct tls_context *context, const char *host);

/* Writes the name of the CA that has signed the last certificate of the chain, in ASCII. Returns `text`. */
const char *tls_inspect_issuer(const struct tls_context *context, char text[TLS_TEXT_SIZE]);
/* The identifier of that CA's key, borrowed from the context. Empty: the certificate does not tell. */
struct base_bytes tls_inspect_issuer_key(const struct tls_context *context);
/* Whether both chains end at the same CA, by its name and the identifier of its key. */
bool tls_inspect_same_issuer(const struct tls_context *one, const struct tls_context *other);
/* Whether the first certificate became valid in a later second than the other one. */
bool tls_inspect_is_newer(const struct tls_context *one, const struct tls_context *other);

enum tls_trust {
    TLS_TRUST_VERIFIED,
    /* The chain leads to no known CA. Either it lacks an intermediate certificate, or its root is private. */
    TLS_TRUST_UNKNOWN,
    TLS_TRUST_BROKEN, /* Clients refuse the chain, whichever CAs they trust. `text` says why. */
};

/* Verifies the chain now, with the CAs of the file, which may be missing, and those of the system. For
 * TLS_TRUST_VERIFIED, *ret_expiry_s is the earliest expiry in the chain, with its root. */
enum tls_trust tls_inspect_trust(const struct tls_context *context, const char *ca_cert_file,
                                 char text[TLS_TEXT_SIZE], int64_t *ret_expiry_s);

#endif /* TORC_ROUTER_TLS_INSPECT_H */
