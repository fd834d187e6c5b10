/*
 * router/tls/stream -- the server's side of one TLS connection.
 *
 * During the handshake the stream reads and writes the socket itself, and reads no byte beyond the
 * handshake. Afterwards it only turns bytes in memory into other bytes, and the caller does all I/O.
 * Each call decrypts all complete records. So no command ever waits inside OpenSSL, where no event of
 * the socket would announce it.
 */
#ifndef TORC_ROUTER_TLS_STREAM_H
#define TORC_ROUTER_TLS_STREAM_H

#include <stddef.h>
#include <stdint.h>

#include "lib/base/builder.h"
#include "router/tls/context.h"

struct tls_stream; /* Opaque. */

enum {
    TLS_RECORD_SIZE_MAX = 16 * 1024, /* Plain bytes in one record. */
    /* The memory of a stream during its handshake, whatever the client sends, and afterwards, with
     * half a record. tests/unit/router/tls/stream_test.c measures both. */
    TLS_HANDSHAKE_MEMORY = 256 * 1024,
    TLS_STREAM_MEMORY = 40 * 1024,
};

enum tls_step {
    TLS_DONE,
    TLS_WANTS_READ,  /* Only handshakes: call again when the socket is readable, */
    TLS_WANTS_WRITE, /* or writable. */
    TLS_ENDED,       /* Only decryption: the client sends nothing more, and may still read. */
    TLS_FAILED,      /* Only tls_stream_failure, tls_stream_end and tls_stream_free may follow. */
};

/* `fd` is a socket that does not block. The stream never closes it. */
struct tls_stream *tls_stream_new(const struct tls_context *context, int fd);
void tls_stream_free(struct tls_stream *stream); /* NULL is a no-op. */

/* Goes on with the handshake. */
enum tls_step tls_stream_handshake(struct tls_stream *stream);
/* Why a call has returned TLS_FAILED. A static text. */
const char *tls_stream_failure(const struct tls_stream *stream);

/* ---- After the handshake ---- */

/* Whether the client has shown a valid certificate. */
bool tls_stream_has_client_certificate(const struct tls_stream *stream);
/* Decrypts `input` into `plain`, which needs room for input.size + TLS_RECORD_SIZE_MAX bytes. Keeps an
 * incomplete record for the next call. *ret_size is also written for TLS_ENDED and TLS_FAILED. */
enum tls_step tls_stream_decrypt(struct tls_stream *stream, struct base_bytes input, uint8_t *plain,
                                 size_t *ret_size);
/* Appends the records for `plain`, which is not empty, to `out`. TLS_DONE or TLS_FAILED. */
enum tls_step tls_stream_encrypt(struct tls_stream *stream, struct base_bytes plain,
                                 struct base_builder *out);
/* Appends the last record to `out`: the notice that the server closes, or the alert of a failure. */
void tls_stream_end(struct tls_stream *stream, struct base_builder *out);

#endif /* TORC_ROUTER_TLS_STREAM_H */
