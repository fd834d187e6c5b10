#include "router/tls/inspect.h"

#include <openssl/err.h>
#include <openssl/x509v3.h>
#include <stdio.h>

#include "lib/base/assert.h"
#include "router/tls/context_int.h"
#include "router/tls/pem.h"

bool tls_inspect_has_name(const struct tls_context *context, const char *host)
{
    X509 *own = SSL_CTX_get0_certificate(context->ssl);
    /* A negative result means that the host is no IP address. */
    int found = X509_check_ip_asc(own, host, 0);
    /* Clients in Go and most other languages ignore the common name. */
    if (found < 0)
        found = X509_check_host(own, host, 0, X509_CHECK_FLAG_NEVER_CHECK_SUBJECT, NULL);
    ERR_clear_error();
    return found == 1;
}

bool tls_inspect_is_newer(const struct tls_context *one, const struct tls_context *other)
{
    return one->from_s > other->from_s;
}

/* ---- The issuer ---- */

/* NULL: there are none. */
static STACK_OF(X509) * intermediates_of(const struct tls_context *context)
{
    STACK_OF(X509) *chain = NULL;
    (void)SSL_CTX_get0_chain_certs(context->ssl, &chain);
    return chain;
}

/* Follows the issuers, since people join the certificates of a chain in any order. */
static X509 *top_of(const struct tls_context *context)
{
    STACK_OF(X509) *chain = intermediates_of(context);
    X509 *top = SSL_CTX_get0_certificate(context->ssl);
    for (int steps = sk_X509_num(chain); steps > 0; steps--) {
        X509 *issuer = X509_find_by_subject(chain, X509_get_issuer_name(top));
        if (issuer == NULL || issuer == top)
            break;
        top = issuer;
    }
    return top;
}

const char *tls_inspect_issuer(const struct tls_context *context, char text[TLS_TEXT_SIZE])
{
    text[0] = '\0';
    (void)X509_NAME_oneline(X509_get_issuer_name(top_of(context)), text, TLS_TEXT_SIZE / 4);
    return text;
}

/* NULL: the certificate does not tell. */
static const ASN1_OCTET_STRING *issuer_key_of(X509 *certificate)
{
    return X509_self_signed(certificate, 0) == 1 ? X509_get0_subject_key_id(certificate)
                                                 : X509_get0_authority_key_id(certificate);
}

struct base_bytes tls_inspect_issuer_key(const struct tls_context *context)
{
    const ASN1_OCTET_STRING *key = issuer_key_of(top_of(context));
    ERR_clear_error();
    return key == NULL ? base_bytes_text("")
                       : base_bytes_of(ASN1_STRING_get0_data(key), (size_t)ASN1_STRING_length(key));
}

bool tls_inspect_same_issuer(const struct tls_context *one, const struct tls_context *other)
{
    X509 *a = top_of(one), *b = top_of(other);
    const ASN1_OCTET_STRING *a_key = issuer_key_of(a), *b_key = issuer_key_of(b);
    ERR_clear_error();
    return X509_NAME_cmp(X509_get_issuer_name(a), X509_get_issuer_name(b)) == 0 &&
           (a_key == NULL || b_key == NULL || ASN1_OCTET_STRING_cmp(a_key, b_key) == 0);
}

/* ---- Trust ---- */

static X509_STORE *store_new(const char *ca_cert_file)
{
    char ignored[TLS_TEXT_SIZE];
    X509_STORE *store = X509_STORE_new();
    TORC_ASSERT(store != NULL);
    STACK_OF(X509) *known = tls_pem_certificates("CA", ca_cert_file, ignored);
    for (int i = 0; i < sk_X509_num(known); i++)
        (void)X509_STORE_add_cert(store, sk_X509_value(known, i));
    tls_pem_certificates_free(known);
    /* The directory is read only where needed. The system's single file would be parsed whole. */
    X509_LOOKUP *lookup = X509_STORE_add_lookup(store, X509_LOOKUP_hash_dir());
    TORC_ASSERT(lookup != NULL);
    (void)X509_LOOKUP_add_dir(lookup, NULL, X509_FILETYPE_DEFAULT);
    return store;
}

static enum tls_trust judge_failure(const X509_STORE_CTX *run, char text[TLS_TEXT_SIZE])
{
    char name[TLS_TEXT_SIZE / 4] = "";
    int error = X509_STORE_CTX_get_error(run);
    X509 *culprit = X509_STORE_CTX_get_current_cert(run);
    if (culprit != NULL)
        (void)X509_NAME_oneline(X509_get_subject_name(culprit), name, sizeof(name));
    (void)snprintf(text, TLS_TEXT_SIZE, "%s: %s", name, X509_verify_cert_error_string(error));
    switch (error) {
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT:
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY:
    case X509_V_ERR_UNABLE_TO_VERIFY_LEAF_SIGNATURE:
    case X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT:
    case X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN:
        return TLS_TRUST_UNKNOWN;
    default:
        return TLS_TRUST_BROKEN;
    }
}

enum tls_trust tls_inspect_trust(const struct tls_context *context, const char *ca_cert_file,
                                 char text[TLS_TEXT_SIZE], int64_t *ret_expiry_s)
{
    X509_STORE *store = store_new(ca_cert_file);
    X509_STORE_CTX *run = X509_STORE_CTX_new();
    bool is_ready =
        run != NULL && X509_STORE_CTX_init(run, store, SSL_CTX_get0_certificate(context->ssl),
                                           intermediates_of(context)) == 1;
    TORC_ASSERT(is_ready);
    enum tls_trust trust =
        X509_verify_cert(run) == 1 ? TLS_TRUST_VERIFIED : judge_failure(run, text);
    if (trust == TLS_TRUST_VERIFIED)
        *ret_expiry_s = tls_chain_expiry_s(X509_STORE_CTX_get0_chain(run));
    X509_STORE_CTX_free(run);
    X509_STORE_free(store);
    ERR_clear_error();
    return trust;
}
