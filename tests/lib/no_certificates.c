/*
 * Criterion starts a process for each test, and each process initialises libgit2, which Criterion
 * uses only to print differences. libgit2 then parses all the machine's root certificates. That takes
 * longer than most tests, so this definition replaces the one of Mbed TLS. torc itself uses OpenSSL.
 */
int mbedtls_x509_crt_parse_file(void *chain, const char *path);

int mbedtls_x509_crt_parse_file(void *chain, const char *path)
{
    (void)chain;
    (void)path;
    return 0;
}
