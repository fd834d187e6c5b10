#include "router/tls/probe.h"

#include <netinet/in.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "lib/base/assert.h"
#include "router/tls/pem.h"

/* Returns a socket, or -1. */
static int connect_to(const struct tls_probe *probe)
{
    struct sockaddr_in address = {.sin_family = AF_INET,
                                  .sin_port = htons(probe->port),
                                  .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    struct timeval bound = {.tv_sec = probe->timeout_ms / 1000,
                            .tv_usec = (long)(probe->timeout_ms % 1000) * 1000};
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (fd < 0)
        return -1;
    if (setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &bound, sizeof(bound)) == 0 &&
        setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &bound, sizeof(bound)) == 0 &&
        connect(fd, (const struct sockaddr *)&address, sizeof(address)) == 0)
        return fd;
    close(fd);
    return -1;
}

static enum tls_probe_result ask(SSL *ssl, const char *question, char text[TLS_TEXT_SIZE])
{
    int result = SSL_connect(ssl);
    if (result == 1) {
        /* A server that has refused the client has closed the socket. The read finds its alert. */
        (void)SSL_write(ssl, question, (int)strlen(question));
        ERR_clear_error();
        result = SSL_read(ssl, text, TLS_TEXT_SIZE - 1);
    }
    if (result > 0) {
        text[result] = '\0';
        return TLS_PROBE_ANSWERED;
    }
    if (SSL_get_error(ssl, result) != SSL_ERROR_SSL)
        return TLS_PROBE_SILENT;
    (void)snprintf(text, TLS_TEXT_SIZE, "%s", tls_pem_reason());
    return TLS_PROBE_REFUSED;
}

/* If the file cannot be read, the context trusts nobody. */
static void trust(SSL_CTX *context, const char *path)
{
    char unused[TLS_TEXT_SIZE];
    STACK_OF(X509) *certificates = tls_pem_certificates("ca-cert-file", path, unused);
    for (int i = 0; i < sk_X509_num(certificates); i++)
        (void)X509_STORE_add_cert(SSL_CTX_get_cert_store(context), sk_X509_value(certificates, i));
    tls_pem_certificates_free(certificates);
}

enum tls_probe_result tls_probe(const struct tls_probe *probe, char text[TLS_TEXT_SIZE])
{
    text[0] = '\0';
    int fd = connect_to(probe);
    if (fd < 0)
        return TLS_PROBE_SILENT;
    SSL_CTX *context = SSL_CTX_new(TLS_client_method());
    TORC_ASSERT(context != NULL);
    SSL_CTX_set_verify(context, SSL_VERIFY_PEER, NULL);
    SSL_CTX_set_options(context, SSL_OP_IGNORE_UNEXPECTED_EOF);
    trust(context, probe->ca_cert_file);
    ERR_clear_error();
    SSL *ssl = SSL_new(context);
    int done = ssl != NULL && SSL_set_fd(ssl, fd) == 1 && SSL_set1_host(ssl, "127.0.0.1") == 1;
    TORC_ASSERT(done);
    enum tls_probe_result result = ask(ssl, probe->question, text);
    SSL_free(ssl);
    SSL_CTX_free(context);
    ERR_clear_error();
    close(fd);
    return result;
}
