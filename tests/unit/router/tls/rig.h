/*
 * tests/unit/router/tls/rig -- an authority and a certificate for localhost in a directory, and OpenSSL's
 * client connected to a stream.
 */
#ifndef TORC_TESTS_UNIT_ROUTER_TLS_RIG_H
#define TORC_TESTS_UNIT_ROUTER_TLS_RIG_H

#include <openssl/ssl.h>

#include "tests/lib/scratch.h"
#include "router/tls/issue.h"
#include "router/tls/stream.h"

enum { RIG_PATH_SIZE = SCRATCH_PATH_SIZE + 16, RIG_DAYS = 30 };

struct rig_files {
    char dir[SCRATCH_PATH_SIZE];
    char ca_cert[RIG_PATH_SIZE], ca_key[RIG_PATH_SIZE], cert[RIG_PATH_SIZE], key[RIG_PATH_SIZE];
    struct tls_issue_files authority, server;
    struct tls_context_config config; /* It asks clients for no certificate. */
};

/* The caller removes files->dir. */
void rig_files_make(struct rig_files *files);
/* Replaces the server's key and certificate. */
void rig_files_renew(const struct rig_files *files, uint32_t days);
struct tls_context *rig_context(const struct rig_files *files);
/* Makes clients that trust the authority, and use at most this version of TLS. */
SSL_CTX *rig_clients(const struct rig_files *files, int version);

struct rig_pair {
    SSL *client;
    int client_fd, server_fd; /* They do not block. */
    struct tls_stream *stream;
};

void rig_pair_open(struct rig_pair *pair, const struct tls_context *context, SSL_CTX *clients);
/* Runs the handshake of both sides, and returns the server's last step. */
enum tls_step rig_pair_shake(struct rig_pair *pair);
/* Appends all bytes that the client has written to `out`. */
void rig_pair_take(struct rig_pair *pair, struct base_builder *out);
void rig_pair_close(struct rig_pair *pair);

#endif /* TORC_TESTS_UNIT_ROUTER_TLS_RIG_H */
