#include "tests/unit/router/tls/craft.h"

#include <limits.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>

#include "lib/base/assert.h"
#include "router/tls/pem.h"

static void must(bool done)
{
    TORC_ASSERT(done);
}

static const char *path_of(const char *name, const char *ending, char path[PATH_MAX])
{
    (void)snprintf(path, PATH_MAX, "%s.%s", name, ending);
    return path;
}

static void extend(X509 *certificate, X509 *issuer, int kind, const char *value)
{
    X509V3_CTX context = {0};
    X509V3_set_ctx(&context, issuer, certificate, NULL, NULL, 0);
    X509_EXTENSION *extension = X509V3_EXT_conf_nid(NULL, &context, kind, value);
    must(extension != NULL && X509_add_ext(certificate, extension, -1) == 1);
    X509_EXTENSION_free(extension);
}

static void fill(X509 *made, X509 *issuer, EVP_PKEY *key, const struct craft *wish)
{
    must(X509_set_version(made, X509_VERSION_3) && X509_set_pubkey(made, key));
    must(X509_time_adj_ex(X509_getm_notBefore(made), wish->shift_days - 1, 0, NULL) != NULL);
    must(X509_time_adj_ex(X509_getm_notAfter(made), wish->shift_days + 1, 0, NULL) != NULL);
    must(X509_NAME_add_entry_by_NID(X509_get_subject_name(made), NID_commonName, MBSTRING_UTF8,
                                    (const unsigned char *)wish->name, -1, -1, 0));
    must(X509_set_issuer_name(made, X509_get_subject_name(issuer)));
    extend(made, issuer, NID_subject_key_identifier, "hash");
    if (wish->issuer != NULL)
        extend(made, issuer, NID_authority_key_identifier, "keyid");
    if (wish->hosts != NULL)
        extend(made, issuer, NID_subject_alt_name, wish->hosts);
    else
        extend(made, issuer, NID_basic_constraints, "critical,CA:TRUE");
    if (wish->usage != NULL)
        extend(made, issuer, NID_ext_key_usage, wish->usage);
}

void craft(struct craft wish)
{
    char path[PATH_MAX], text[TLS_TEXT_SIZE];
    X509 *made = X509_new(), *issuer = made;
    EVP_PKEY *key = EVP_EC_gen("P-256"), *issuer_key = NULL;
    STACK_OF(X509) *chain = NULL;
    if (wish.issuer != NULL) {
        chain = tls_pem_certificates("issuer", path_of(wish.issuer, "crt", path), text);
        issuer_key = tls_pem_key("issuer", path_of(wish.issuer, "key", path), text);
        TORC_ASSERT(chain != NULL && issuer_key != NULL);
        issuer = sk_X509_value(chain, 0);
    }
    fill(made, issuer, key, &wish);
    must(X509_sign(made, issuer_key != NULL ? issuer_key : key, EVP_sha256()) > 0);
    BIO *file = BIO_new_file(path_of(wish.name, "crt", path), "w");
    must(PEM_write_bio_X509(file, made) && (!wish.has_chain || PEM_write_bio_X509(file, issuer)));
    BIO_free(file);
    file = BIO_new_file(path_of(wish.name, "key", path), "w");
    must(PEM_write_bio_PrivateKey(file, key, NULL, NULL, 0, NULL, NULL));
    BIO_free(file);
    X509_free(made);
    EVP_PKEY_free(key);
    EVP_PKEY_free(issuer_key);
    tls_pem_certificates_free(chain);
}

struct tls_context *craft_load(const char *name)
{
    char cert[PATH_MAX], key[PATH_MAX], text[TLS_TEXT_SIZE];
    const struct tls_context_config files = {.cert_file = path_of(name, "crt", cert),
                                             .key_file = path_of(name, "key", key)};
    struct tls_context *context;
    must(tls_context_load(&files, text, &context) == TORC_OK);
    return context;
}
