#include "router/tls/client.h"

#include <arpa/inet.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>
#include <stdio.h>
#include <stdlib.h>

#include "lib/base/assert.h"
#include "router/tls/pem.h"

enum { RECORD_SIZE_MAX = 16 * 1024 };

struct tls_client_context {
    SSL_CTX *ssl;
};

struct tls_client {
    SSL *ssl; /* Owns two BIOs in memory. */
    const char *failure;
};

static bool trust(SSL_CTX *ssl, struct tls_client_file ca, char text[TLS_TEXT_SIZE])
{
    if (ca.path == NULL) {
        (void)SSL_CTX_set_default_verify_paths(ssl); /* After a failure no server is trusted. */
        return true;
    }
    STACK_OF(X509) *all = tls_pem_certificates(ca.role, ca.path, text);
    if (all == NULL)
        return false;
    for (int i = 0; i < sk_X509_num(all); i++)
        (void)X509_STORE_add_cert(SSL_CTX_get_cert_store(ssl), sk_X509_value(all, i));
    tls_pem_certificates_free(all);
    return true;
}

static bool identify(SSL_CTX *ssl, const struct tls_client_config *config, char text[TLS_TEXT_SIZE])
{
    STACK_OF(X509) *chain = tls_pem_certificates(config->cert.role, config->cert.path, text);
    EVP_PKEY *key = chain == NULL ? NULL : tls_pem_key(config->key.role, config->key.path, text);
    bool used = key != NULL;
    if (used) {
        ERR_clear_error();
        used = SSL_CTX_use_cert_and_key(ssl, sk_X509_value(chain, 0), key, NULL, 1) == 1;
        for (int i = 1; used && i < sk_X509_num(chain); i++)
            used = SSL_CTX_add1_chain_cert(ssl, sk_X509_value(chain, i)) == 1;
        if (!used)
            (void)snprintf(text, TLS_TEXT_SIZE,
                           "%s %s is refused (%s): its first certificate must belong to %s %s",
                           config->cert.role, config->cert.path, tls_pem_reason(), config->key.role,
                           config->key.path);
    }
    EVP_PKEY_free(key);
    tls_pem_certificates_free(chain);
    return used;
}

struct tls_client_context *tls_client_context_load(const struct tls_client_config *config,
                                                   char text[TLS_TEXT_SIZE])
{
    TORC_ASSERT((config->cert.path == NULL) == (config->key.path == NULL));
    struct tls_client_context *context = malloc(sizeof(*context));
    SSL_CTX *ssl = SSL_CTX_new(TLS_client_method());
    TORC_ASSERT(context != NULL && ssl != NULL);
    context->ssl = ssl;
    if (SSL_CTX_get_min_proto_version(ssl) < TLS1_2_VERSION)
        SSL_CTX_set_min_proto_version(ssl, TLS1_2_VERSION);
    SSL_CTX_set_options(ssl, SSL_OP_NO_RENEGOTIATION | SSL_OP_NO_COMPRESSION);
    SSL_CTX_set_verify(ssl, SSL_VERIFY_PEER, NULL);
    bool loaded =
        trust(ssl, config->ca, text) && (config->cert.path == NULL || identify(ssl, config, text));
    ERR_clear_error();
    if (loaded)
        return context;
    tls_client_context_free(context);
    return NULL;
}

void tls_client_context_free(struct tls_client_context *context)
{
    if (context == NULL)
        return;
    SSL_CTX_free(context->ssl);
    free(context);
}

static bool is_ip(const char *host)
{
    struct in6_addr unused;
    return inet_pton(AF_INET, host, &unused) == 1 || inet_pton(AF_INET6, host, &unused) == 1;
}

struct tls_client *tls_client_new(const struct tls_client_context *context, const char *host)
{
    struct tls_client *client = malloc(sizeof(*client));
    SSL *ssl = SSL_new(context->ssl);
    BIO *in = BIO_new(BIO_s_mem()), *out = BIO_new(BIO_s_mem());
    TORC_ASSERT(client != NULL && ssl != NULL && in != NULL && out != NULL);
    *client = (struct tls_client){.ssl = ssl, .failure = ""};
    SSL_set_bio(ssl, in, out);
    SSL_set_connect_state(ssl);
    if (!is_ip(host)) {
        char name[TLSEXT_MAXLEN_host_name +
                  1]; /* OpenSSL's macro wants a text that it may change. */
        (void)snprintf(name, sizeof(name), "%s", host);
        (void)SSL_set_tlsext_host_name(ssl, name);
    }
    return client;
}

void tls_client_free(struct tls_client *client)
{
    if (client == NULL)
        return;
    SSL_free(client->ssl);
    free(client);
}

static void output_take(struct tls_client *client, struct base_builder *out)
{
    BIO *bio = SSL_get_wbio(client->ssl);
    size_t size = BIO_ctrl_pending(bio), count = 0;
    if (size == 0)
        return;
    int done = BIO_read_ex(bio, base_builder_grow(out, size), size, &count);
    TORC_ASSERT(done == 1 && count == size);
}

/* Also empties the thread's queue of errors. */
static enum tls_client_step fail(struct tls_client *client)
{
    long verdict = SSL_get_verify_result(client->ssl);
    bool is_alert = (SSL_get_shutdown(client->ssl) & SSL_RECEIVED_SHUTDOWN) != 0;
    client->failure = tls_pem_reason();
    if (verdict == X509_V_OK)
        return is_alert ? TLS_CLIENT_REFUSED : TLS_CLIENT_BROKEN;
    client->failure = X509_verify_cert_error_string(verdict);
    return TLS_CLIENT_UNTRUSTED;
}

enum tls_client_step tls_client_take(struct tls_client *client, struct base_bytes input,
                                     struct base_builder *plain, struct base_builder *out)
{
    size_t count = 0;
    int result = 1;
    if (input.size > 0)
        result = BIO_write_ex(SSL_get_rbio(client->ssl), input.data, input.size, &count);
    TORC_ASSERT(result == 1 && count == input.size);
    ERR_clear_error();
    while (result == 1) { /* The first reads run the handshake. */
        size_t size = plain->size;
        result = SSL_read_ex(client->ssl, base_builder_grow(plain, RECORD_SIZE_MAX),
                             RECORD_SIZE_MAX, &count);
        (void)base_builder_resize(plain, result == 1 ? size + count : size);
    }
    int error = SSL_get_error(client->ssl, result);
    output_take(client, out);
    if (error == SSL_ERROR_WANT_READ)
        return SSL_is_init_finished(client->ssl) ? TLS_CLIENT_READY : TLS_CLIENT_HANDSHAKING;
    return error == SSL_ERROR_ZERO_RETURN ? TLS_CLIENT_CLOSED : fail(client);
}

const char *tls_client_failure(const struct tls_client *client)
{
    return client->failure;
}

bool tls_client_has_name(const struct tls_client *client, const char *host)
{
    X509 *certificate = SSL_get0_peer_certificate(client->ssl);
    if (certificate == NULL)
        return false;
    if (is_ip(host))
        return X509_check_ip_asc(certificate, host, 0) == 1;
    /* OpenSSL would take a leading dot for all names of that domain. */
    return host[0] != '.' &&
           X509_check_host(certificate, host, 0, X509_CHECK_FLAG_NO_PARTIAL_WILDCARDS, NULL) == 1;
}

bool tls_client_encrypt(struct tls_client *client, struct base_bytes plain,
                        struct base_builder *out)
{
    size_t count;
    ERR_clear_error();
    if (plain.size > 0 && SSL_write_ex(client->ssl, plain.data, plain.size, &count) != 1) {
        (void)fail(client);
        return false;
    }
    output_take(client, out);
    return true;
}
