#include "router/tls/pem.h"

#include <criterion/criterion.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <sys/stat.h>
#include <unistd.h>

#include "tests/unit/router/tls/rig.h"

static struct rig_files files;
static char text[TLS_TEXT_SIZE];

static void begin(void)
{
    rig_files_make(&files);
}

static void end(void)
{
    scratch_remove(files.dir);
}

TestSuite(tls_pem, .init = begin, .fini = end);

static void expect_error(const void *result, const char *path, const char *words)
{
    cr_assert_null(result);
    cr_assert(strstr(text, "role ") == text && strstr(text, path) && strstr(text, words), "%s",
              text);
    cr_assert_eq(ERR_peek_error(), 0);
}

Test(tls_pem, a_file_of_the_other_kind_is_named)
{
    expect_error(tls_pem_certificates("role", files.key, text), files.key, "has no certificate");
    expect_error(tls_pem_key("role", files.cert, text), files.cert, "no complete private key");
}

/* Reading a pipe would wait for ever. */
Test(tls_pem, only_small_regular_files_are_read)
{
    cr_assert_eq(truncate(files.cert, TLS_PEM_SIZE_MAX + 1), 0);
    expect_error(tls_pem_certificates("role", files.cert, text), files.cert, "larger than 1MiB");
    cr_assert_eq(unlink(files.key), 0);
    expect_error(tls_pem_key("role", files.key, text), files.key, "No such file");
    cr_assert_eq(mkfifo(files.key, 0600), 0);
    expect_error(tls_pem_key("role", files.key, text), files.key, "no regular file");
}

/* Clients could not verify the half of a chain. */
Test(tls_pem, a_chain_that_is_cut_short_is_refused)
{
    FILE *file = fopen(files.cert, "ae");
    cr_assert_geq(fputs("-----BEGIN CERTIFICATE-----\nMIIB\n", file), 0);
    cr_assert_eq(fclose(file), 0);
    expect_error(tls_pem_certificates("role", files.cert, text), files.cert, "in certificate 2");
}

Test(tls_pem, an_encrypted_key_asks_for_no_passphrase)
{
    EVP_PKEY *key = tls_pem_key("role", files.key, text);
    BIO *file = BIO_new_file(files.key, "w");
    cr_assert(PEM_write_bio_PrivateKey(file, key, EVP_aes_128_cbc(), (const uint8_t *)"secret", 6,
                                       NULL, NULL));
    BIO_free(file);
    EVP_PKEY_free(key);
    expect_error(tls_pem_key("role", files.key, text), files.key, "is encrypted");
}
