/*
 * router/tls/pem -- reads certificates and private keys from PEM files. OpenSSL's own functions for files
 * would ask the terminal for a passphrase, wait for ever on a pipe, and give errors that name no remedy.
 *
 * `role` is the name of the file in errors, such as "tls-key-file". Any thread may call these.
 */
#ifndef TORC_ROUTER_TLS_PEM_H
#define TORC_ROUTER_TLS_PEM_H

#include <openssl/x509.h>

#include "lib/base/bytes.h"
#include "router/tls/text.h"

enum { TLS_PEM_SIZE_MAX = 1 << 20 };

/* Returns at least one certificate, in the order of the file. NULL: `text` says what is wrong. */
STACK_OF(X509) * tls_pem_certificates(const char *role, const char *path, char text[TLS_TEXT_SIZE]);
/* NULL is a no-op. */
void tls_pem_certificates_free(STACK_OF(X509) * certificates);
/* The caller frees the key. NULL: `text` says what is wrong. */
EVP_PKEY *tls_pem_key(const char *role, const char *path, char text[TLS_TEXT_SIZE]);

/* The same for a file's content. `path` only names it in errors. If `content` is NULL, the file is read. */
STACK_OF(X509) * tls_pem_certificates_of(const char *role, const char *path,
                                         const struct base_bytes *content,
                                         char text[TLS_TEXT_SIZE]);
EVP_PKEY *tls_pem_key_of(const char *role, const char *path, const struct base_bytes *content,
                         char text[TLS_TEXT_SIZE]);

/* Returns the reason of this thread's first OpenSSL error as a static text, and forgets all errors. */
const char *tls_pem_reason(void);

#endif /* TORC_ROUTER_TLS_PEM_H */
