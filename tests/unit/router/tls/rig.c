#include "tests/unit/router/tls/rig.h"

#include <openssl/err.h>
#include <stdio.h>
#include <sys/socket.h>
#include <unistd.h>

#include "lib/base/assert.h"

void rig_files_make(struct rig_files *files)
{
    char text[TLS_TEXT_SIZE];
    scratch_make(files->dir);
    (void)snprintf(files->ca_cert, RIG_PATH_SIZE, "%s/ca.crt", files->dir);
    (void)snprintf(files->ca_key, RIG_PATH_SIZE, "%s/ca.key", files->dir);
    (void)snprintf(files->cert, RIG_PATH_SIZE, "%s/server.crt", files->dir);
    (void)snprintf(files->key, RIG_PATH_SIZE, "%s/server.key", files->dir);
    files->authority = (struct tls_issue_files){files->ca_cert, files->ca_key};
    files->server = (struct tls_issue_files){files->cert, files->key};
    files->config =
        (struct tls_context_config){files->cert, files->key, files->ca_cert, TLS_AUTH_CLIENTS_NO};
    enum torc_status status = tls_issue_authority(&files->authority, "test", 2 * RIG_DAYS, text);
    TORC_ASSERT(status == TORC_OK);
    rig_files_renew(files, RIG_DAYS);
}

void rig_files_renew(const struct rig_files *files, uint32_t days)
{
    static const char *const hosts[] = {"localhost", "127.0.0.1", "::1", NULL};
    char text[TLS_TEXT_SIZE];
    enum torc_status status =
        tls_issue_server(&files->server, &files->authority, hosts, days, text);
    TORC_ASSERT(status == TORC_OK);
}

struct tls_context *rig_context(const struct rig_files *files)
{
    struct tls_context *context;
    char text[TLS_TEXT_SIZE];
    enum torc_status status = tls_context_load(&files->config, text, &context);
    TORC_ASSERT(status == TORC_OK);
    return context;
}

SSL_CTX *rig_clients(const struct rig_files *files, int version)
{
    SSL_CTX *clients = SSL_CTX_new(TLS_client_method());
    int loaded = SSL_CTX_load_verify_file(clients, files->ca_cert);
    TORC_ASSERT(loaded == 1);
    SSL_CTX_set_verify(clients, SSL_VERIFY_PEER, NULL);
    X509_VERIFY_PARAM_set_flags(SSL_CTX_get0_param(clients), X509_V_FLAG_X509_STRICT);
    SSL_CTX_set_max_proto_version(clients, version);
    return clients;
}

void rig_pair_open(struct rig_pair *pair, const struct tls_context *context, SSL_CTX *clients)
{
    int fds[2];
    int failed = socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, fds);
    TORC_ASSERT(failed == 0);
    *pair = (struct rig_pair){SSL_new(clients), fds[0], fds[1], tls_stream_new(context, fds[1])};
    SSL_set_fd(pair->client, pair->client_fd);
    SSL_set_connect_state(pair->client);
}

enum tls_step rig_pair_shake(struct rig_pair *pair)
{
    enum tls_step step = TLS_WANTS_READ;
    for (int round = 0; round < 4; round++) {
        (void)SSL_do_handshake(pair->client);
        ERR_clear_error();
        if (step == TLS_WANTS_READ)
            step = tls_stream_handshake(pair->stream);
    }
    return step;
}

void rig_pair_take(struct rig_pair *pair, struct base_builder *out)
{
    char piece[4096];
    for (ssize_t count; (count = read(pair->server_fd, piece, sizeof(piece))) > 0;)
        base_builder_append(out, base_bytes_of(piece, (size_t)count));
}

void rig_pair_close(struct rig_pair *pair)
{
    tls_stream_free(pair->stream);
    SSL_free(pair->client);
    close(pair->client_fd);
    close(pair->server_fd);
}
