#include "router/tls/pem.h"

#include <errno.h>
#include <fcntl.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/base/assert.h"
#include "lib/base/text.h"

const char *tls_pem_reason(void)
{
    const char *reason = ERR_reason_error_string(ERR_peek_error());
    ERR_clear_error();
    return reason != NULL ? reason : "OpenSSL gives no reason";
}

/* Returns NULL, or what is wrong. */
static const char *copy_file(int fd, BIO *to)
{
    struct stat status;
    char piece[4096];
    ssize_t count;
    size_t size = 0;
    if (fstat(fd, &status) != 0 || !S_ISREG(status.st_mode))
        return "it is no regular file";
    while (size <= TLS_PEM_SIZE_MAX && (count = read(fd, piece, sizeof(piece))) > 0) {
        int written = BIO_write(to, piece, (int)count);
        TORC_ASSERT(written == count);
        size += (size_t)count;
    }
    OPENSSL_cleanse(piece, sizeof(piece));
    if (size > TLS_PEM_SIZE_MAX)
        return "it is larger than 1MiB";
    return count < 0 ? strerrordesc_np(errno) : NULL;
}

/* Replaces the bytes by their plain lines. Returns NULL, or what is wrong. */
static const char *make_plain(BIO *bytes)
{
    char *data = NULL;
    size_t file_size = (size_t)BIO_get_mem_data(bytes, &data), size = 0;
    uint8_t *text = OPENSSL_secure_malloc(BASE_TEXT_ROOM(file_size));
    TORC_ASSERT(text != NULL);
    const char *flaw = base_text_read(base_bytes_of(data, file_size), BASE_TEXT_WORDS, text, &size);
    (void)BIO_reset(bytes);
    int written = size > 0 ? BIO_write(bytes, text, (int)size) : 0;
    TORC_ASSERT((size_t)written == size);
    OPENSSL_secure_clear_free(text, BASE_TEXT_ROOM(file_size));
    return flaw;
}

static const char *copy_path(const char *path, BIO *to)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    const char *flaw = fd < 0 ? strerrordesc_np(errno) : copy_file(fd, to);
    if (fd >= 0)
        close(fd);
    return flaw;
}

/* Returns the text of the file in memory that is wiped when it is freed. */
static BIO *read_file(const char *role, const char *path, const struct base_bytes *content,
                      char text[TLS_TEXT_SIZE])
{
    BIO *bytes = BIO_new(BIO_s_secmem());
    TORC_ASSERT(bytes != NULL);
    BIO_set_mem_eof_return(bytes, 0);
    const char *flaw = content == NULL ? copy_path(path, bytes) : NULL;
    if (content != NULL && content->size > 0) {
        TORC_ASSERT(content->size <= TLS_PEM_SIZE_MAX);
        int written = BIO_write(bytes, content->data, (int)content->size);
        TORC_ASSERT((size_t)written == content->size);
    }
    const char *hint = "";
    if (flaw == NULL && (flaw = make_plain(bytes)) != NULL)
        hint = ". It must be PEM; `openssl x509` and `openssl pkey` convert a binary file with "
               "`-inform der`";
    ERR_clear_error();
    if (flaw == NULL)
        return bytes;
    (void)snprintf(text, TLS_TEXT_SIZE, "%s %s cannot be read: %s%s", role, path, flaw, hint);
    BIO_free(bytes);
    return NULL;
}

/* The type is OpenSSL's pem_password_cb. NOLINTNEXTLINE(readability-non-const-parameter) */
static int refuse_passphrase(char *buffer, int size, int writing, void *asked)
{
    (void)buffer;
    (void)size;
    (void)writing;
    *(bool *)asked = true;
    return -1;
}

STACK_OF(X509) * tls_pem_certificates(const char *role, const char *path, char text[TLS_TEXT_SIZE])
{
    return tls_pem_certificates_of(role, path, NULL /* content */, text);
}

STACK_OF(X509) * tls_pem_certificates_of(const char *role, const char *path,
                                         const struct base_bytes *content, char text[TLS_TEXT_SIZE])
{
    BIO *bytes = read_file(role, path, content, text);
    if (bytes == NULL)
        return NULL;
    STACK_OF(X509) *all = sk_X509_new_null();
    bool asked = false;
    for (X509 *one;
         (one = PEM_read_bio_X509_AUX(bytes, NULL, refuse_passphrase, &asked)) != NULL;) {
        int count = sk_X509_push(all, one);
        TORC_ASSERT(count > 0);
    }
    BIO_free(bytes);
    bool at_end = ERR_GET_REASON(ERR_peek_last_error()) == PEM_R_NO_START_LINE;
    /* `cat` joins END and the next BEGIN if a file lacks its last line break. */
    bool has_bad_end = ERR_GET_REASON(ERR_peek_error()) == PEM_R_BAD_END_LINE;
    const char *reason = tls_pem_reason();
    if (at_end && sk_X509_num(all) > 0)
        return all;
    if (at_end)
        (void)snprintf(text, TLS_TEXT_SIZE,
                       "%s %s has no certificate: expected PEM, with a line BEGIN CERTIFICATE and "
                       "no indentation",
                       role, path);
    else
        (void)snprintf(text, TLS_TEXT_SIZE, "%s %s is damaged or cut short in certificate %d: %s%s",
                       role, path, sk_X509_num(all) + 1, reason,
                       has_bad_end ? ". Its END line must be whole, and end with a line break"
                                   : "");
    tls_pem_certificates_free(all);
    return NULL;
}

void tls_pem_certificates_free(STACK_OF(X509) * certificates)
{
    sk_X509_pop_free(certificates, X509_free);
}

EVP_PKEY *tls_pem_key(const char *role, const char *path, char text[TLS_TEXT_SIZE])
{
    return tls_pem_key_of(role, path, NULL /* content */, text);
}

EVP_PKEY *tls_pem_key_of(const char *role, const char *path, const struct base_bytes *content,
                         char text[TLS_TEXT_SIZE])
{
    BIO *bytes = read_file(role, path, content, text);
    if (bytes == NULL)
        return NULL;
    bool asked = false;
    EVP_PKEY *key = PEM_read_bio_PrivateKey(bytes, NULL, refuse_passphrase, &asked);
    BIO_free(bytes);
    ERR_clear_error();
    if (key == NULL && asked)
        (void)snprintf(text, TLS_TEXT_SIZE,
                       "%s %s is encrypted: write it without a passphrase, with `openssl pkey -in "
                       "OLD -out NEW`, and give that file mode 0600",
                       role, path);
    else if (key == NULL)
        (void)snprintf(text, TLS_TEXT_SIZE,
                       "%s %s has no complete private key: expected PEM, with a line such as BEGIN "
                       "PRIVATE KEY",
                       role, path);
    return key;
}
