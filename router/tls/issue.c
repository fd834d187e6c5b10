#include "router/tls/issue.h"

#include <errno.h>
#include <limits.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/assert.h"
#include "lib/base/whole_file.h"
#include "router/tls/pem.h"

#define SERVER_NAME "torc-router"

enum {
    SERIAL_BITS = 127,
    BACKDATED_S = 3600, /* A client whose clock is behind must accept a new certificate too. */
    HOST_SIZE_MAX = 253,
    DAYS_MAX = 36500,
};

/* For calls of OpenSSL that fail only without memory. */
static void must(bool done)
{
    TORC_ASSERT(done);
}

struct identity {
    X509 *certificate;
    EVP_PKEY *key;
};

/* Makes a key, and a certificate without a subject, extensions or a signature. */
static struct identity identity_new(uint32_t days)
{
    TORC_ASSERT(days > 0 && days <= DAYS_MAX);
    struct identity made = {X509_new(), EVP_EC_gen("P-256")};
    BIGNUM *serial = BN_new();
    TORC_ASSERT(made.certificate != NULL && made.key != NULL && serial != NULL);
    must(X509_set_version(made.certificate, X509_VERSION_3));
    must(BN_rand(serial, SERIAL_BITS, BN_RAND_TOP_ONE, BN_RAND_BOTTOM_ANY));
    must(BN_to_ASN1_INTEGER(serial, X509_get_serialNumber(made.certificate)) != NULL);
    must(X509_gmtime_adj(X509_getm_notBefore(made.certificate), -BACKDATED_S) != NULL);
    must(X509_time_adj_ex(X509_getm_notAfter(made.certificate), (int)days, 0, NULL) != NULL);
    must(X509_set_pubkey(made.certificate, made.key));
    BN_free(serial);
    return made;
}

static void identity_free(struct identity identity)
{
    X509_free(identity.certificate);
    EVP_PKEY_free(identity.key);
    ERR_clear_error();
}

static bool set_subject(X509 *certificate, const char *name)
{
    return X509_NAME_add_entry_by_NID(X509_get_subject_name(certificate), NID_commonName,
                                      MBSTRING_UTF8, (const unsigned char *)name, -1, -1, 0) == 1;
}

static bool extend(X509 *certificate, X509 *issuer, int kind, const char *value)
{
    X509V3_CTX context = {0};
    X509V3_set_ctx(&context, issuer, certificate, NULL, NULL, 0);
    X509_EXTENSION *extension = X509V3_EXT_conf_nid(NULL, &context, kind, value);
    bool added = extension != NULL && X509_add_ext(certificate, extension, -1) == 1;
    X509_EXTENSION_free(extension);
    return added;
}

/* Strict clients want the identifiers of both keys. */
static bool sign(X509 *certificate, struct identity issuer)
{
    return X509_set_issuer_name(certificate, X509_get_subject_name(issuer.certificate)) == 1 &&
           extend(certificate, issuer.certificate, NID_subject_key_identifier, "hash") &&
           extend(certificate, issuer.certificate, NID_authority_key_identifier, "keyid") &&
           X509_sign(certificate, issuer.key, EVP_sha256()) > 0;
}

/* ---- Files ---- */

static void append_and_free(BIO *content, struct base_builder *out)
{
    char *data;
    long size = BIO_get_mem_data(content, &data);
    base_builder_append(out, base_bytes_of(data, (size_t)size));
    BIO_free(content);
}

static void texts_append(struct identity identity, struct tls_issue_texts *out)
{
    BIO *key = BIO_new(BIO_s_secmem()), *certificate = BIO_new(BIO_s_mem());
    TORC_ASSERT(key != NULL && certificate != NULL);
    must(PEM_write_bio_PrivateKey(key, identity.key, NULL, NULL, 0, NULL, NULL));
    must(PEM_write_bio_X509(certificate, identity.certificate));
    append_and_free(key, &out->key);
    append_and_free(certificate, &out->cert);
}

static enum base_whole_file_result write_file(const char *path, mode_t mode,
                                              const struct base_builder *content,
                                              char text[TLS_TEXT_SIZE])
{
    const struct base_bytes bytes = base_builder_bytes(content);
    const struct base_whole_file file = {.path = path, .mode = mode, .ignores_umask = true};
    enum base_whole_file_result result = base_whole_file_write(&file, &bytes, 1);
    if (result != BASE_WHOLE_FILE_WRITTEN)
        (void)snprintf(text, TLS_TEXT_SIZE, "%s cannot be %s: %s", path,
                       result == BASE_WHOLE_FILE_FAILED ? "written" : "synced",
                       strerrordesc_np(errno));
    return result;
}

static enum torc_status write_and_free(const struct tls_issue_files *files,
                                       struct tls_issue_texts *texts, char text[TLS_TEXT_SIZE])
{
    /* A key that is only not synced has replaced the old one, so its certificate must follow. */
    enum base_whole_file_result of_key = write_file(files->key_file, 0600, &texts->key, text);
    bool written =
        of_key != BASE_WHOLE_FILE_FAILED &&
        write_file(files->cert_file, 0644, &texts->cert, text) == BASE_WHOLE_FILE_WRITTEN &&
        of_key == BASE_WHOLE_FILE_WRITTEN;
    tls_issue_texts_fini(texts);
    return written ? TORC_OK : TORC_IO;
}

struct tls_issue_texts tls_issue_texts_empty(void)
{
    return (struct tls_issue_texts){base_builder_empty(base_allocator_system()),
                                    base_builder_empty(base_allocator_system())};
}

void tls_issue_texts_fini(struct tls_issue_texts *texts)
{
    if (texts->key.size > 0)
        OPENSSL_cleanse(texts->key.data, texts->key.size);
    base_builder_fini(&texts->key);
    base_builder_fini(&texts->cert);
}

/* ---- Authorities ---- */

enum torc_status tls_issue_authority(const struct tls_issue_files *files, const char *name,
                                     uint32_t days, char text[TLS_TEXT_SIZE])
{
    struct identity made = identity_new(days);
    X509 *certificate = made.certificate;
    enum torc_status status = TORC_INVALID;
    if (set_subject(certificate, name)) {
        must(extend(certificate, certificate, NID_basic_constraints, "critical,CA:TRUE,pathlen:0"));
        must(extend(certificate, certificate, NID_key_usage, "critical,keyCertSign,cRLSign"));
        must(sign(certificate, made));
        struct tls_issue_texts texts = tls_issue_texts_empty();
        texts_append(made, &texts);
        status = write_and_free(files, &texts, text);
    } else {
        (void)snprintf(text, TLS_TEXT_SIZE, "the name of a CA must have 1 to 64 characters");
    }
    identity_free(made);
    return status;
}

/* ---- Servers ---- */

static bool is_host_name(const char *host)
{
    static const char allowed[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-_";
    const char *rest = strncmp(host, "*.", 2) == 0 ? host + 2 : host;
    return rest[0] != '\0' && rest[strspn(rest, allowed)] == '\0' && strlen(host) <= HOST_SIZE_MAX;
}

static bool add_hosts(X509 *certificate, const char *const *hosts, char text[TLS_TEXT_SIZE])
{
    GENERAL_NAMES *names = GENERAL_NAMES_new();
    for (; *hosts != NULL; hosts++) {
        GENERAL_NAME *name = a2i_GENERAL_NAME(NULL, NULL, NULL, GEN_IPADD, *hosts, 0);
        if (name == NULL && is_host_name(*hosts))
            name = a2i_GENERAL_NAME(NULL, NULL, NULL, GEN_DNS, *hosts, 0);
        if (name == NULL)
            break;
        must(sk_GENERAL_NAME_push(names, name) > 0);
    }
    if (*hosts == NULL)
        must(X509_add1_ext_i2d(certificate, NID_subject_alt_name, names, 0, 0) == 1);
    else
        (void)snprintf(
            text, TLS_TEXT_SIZE,
            "\"%s\" is no host: expected a name such as db.example.org, or an IP address", *hosts);
    GENERAL_NAMES_free(names);
    return *hosts == NULL;
}

static enum torc_status issue_server(struct tls_issue_texts *out, struct identity issuer,
                                     const char *const *hosts, uint32_t days,
                                     char text[TLS_TEXT_SIZE])
{
    struct identity made = identity_new(days);
    X509 *certificate = made.certificate;
    enum torc_status status = TORC_INVALID;
    /* Clients look at the list of hosts, and a host may be too long for the subject. */
    must(set_subject(certificate, SERVER_NAME));
    must(extend(certificate, issuer.certificate, NID_basic_constraints, "critical,CA:FALSE"));
    must(extend(certificate, issuer.certificate, NID_key_usage, "critical,digitalSignature"));
    must(extend(certificate, issuer.certificate, NID_ext_key_usage, "serverAuth"));
    if (add_hosts(certificate, hosts, text)) {
        status = sign(certificate, issuer) ? TORC_OK : TORC_INVALID;
        if (status == TORC_OK)
            texts_append(made, out);
        else
            (void)snprintf(text, TLS_TEXT_SIZE, "the CA cannot sign: %s", tls_pem_reason());
    }
    identity_free(made);
    return status;
}

enum torc_status tls_issue_server(const struct tls_issue_files *files,
                                  const struct tls_issue_files *authority, const char *const *hosts,
                                  uint32_t days, char text[TLS_TEXT_SIZE])
{
    struct tls_issue_texts texts = tls_issue_texts_empty();
    enum torc_status status = tls_issue_server_texts(authority, hosts, days, text, &texts);
    return status == TORC_OK ? write_and_free(files, &texts, text) : status;
}

enum torc_status tls_issue_server_texts(const struct tls_issue_files *authority,
                                        const char *const *hosts, uint32_t days,
                                        char text[TLS_TEXT_SIZE], struct tls_issue_texts *out)
{
    TORC_ASSERT(hosts[0] != NULL);
    STACK_OF(X509) *chain =
        tls_pem_certificates("the CA's certificate", authority->cert_file, text);
    if (chain == NULL)
        return TORC_INVALID;
    struct identity issuer = {sk_X509_shift(chain),
                              tls_pem_key("the CA's key", authority->key_file, text)};
    tls_pem_certificates_free(chain);
    enum torc_status status = TORC_INVALID;
    if (issuer.key != NULL && X509_check_private_key(issuer.certificate, issuer.key) == 1)
        status = issue_server(out, issuer, hosts, days, text);
    else if (issuer.key != NULL)
        (void)snprintf(text, TLS_TEXT_SIZE, "%s is not the key of the CA %s", authority->key_file,
                       authority->cert_file);
    identity_free(issuer);
    return status;
}

bool tls_issue_has_made(const char *cert_file, const char *ca_cert_file)
{
    char text[TLS_TEXT_SIZE], name[sizeof(SERVER_NAME) + 1] = "";
    STACK_OF(X509) *chain = tls_pem_certificates("certificate", cert_file, text);
    STACK_OF(X509) *issuers = tls_pem_certificates("CA", ca_cert_file, text);
    X509 *own = chain != NULL ? sk_X509_value(chain, 0) : NULL;
    /* Further CAs in the file are the operator's, whose certificate may have the same name. */
    bool is_signed = own != NULL && issuers != NULL &&
                     X509_verify(own, X509_get0_pubkey(sk_X509_value(issuers, 0))) == 1;
    if (is_signed)
        (void)X509_NAME_get_text_by_NID(X509_get_subject_name(own), NID_commonName, name,
                                        sizeof(name));
    tls_pem_certificates_free(chain);
    tls_pem_certificates_free(issuers);
    ERR_clear_error();
    return is_signed && strcmp(name, SERVER_NAME) == 0;
}
