#include "router/tls/stream.h"

#include <errno.h>
#include <openssl/err.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#include "lib/base/assert.h"
#include "router/tls/context_int.h"
#include "router/tls/pem.h"

enum {
    /* All that a client may send in its handshake. OpenSSL alone takes a first message of 128 KiB,
     * and keeps several copies of its parts. */
    HANDSHAKE_INPUT_MAX = 24 * 1024,
    RECORD_OVERHEAD_MAX = 64,
    UNSENT_SIZE_MAX = 1024,
    /* In one input. A change costs the client 27 bytes, and the server as much as 50 KB of data. */
    KEY_CHANGES_MAX = 8,
};

struct tls_stream {
    SSL *ssl;
    int fd; /* -1 after the handshake. */
    size_t handshake_input;
    struct base_bytes input;  /* The rest of the input, during tls_stream_decrypt. */
    struct base_builder *out; /* Where records go. Outside of a call that has an `out`: `unsent`. */
    /* Records that OpenSSL has made while it read: alerts, and answers to changes of keys. */
    struct base_builder unsent;
    unsigned key_changes; /* In this input. */
    const char *failure;
};

static const char restless[] = "the client changes its keys again and again";

/* ---- The BIO: how OpenSSL gets and gives encrypted bytes ---- */

static int socket_read(BIO *bio, struct tls_stream *stream, char *to, size_t size)
{
    if (size > HANDSHAKE_INPUT_MAX - stream->handshake_input) {
        stream->failure = "the client's handshake is larger than 24KiB";
        return -1;
    }
    ssize_t count = recv(stream->fd, to, size, 0);
    if (count > 0)
        stream->handshake_input += (size_t)count;
    else if (count < 0 && (errno == EAGAIN || errno == EINTR))
        BIO_set_retry_read(bio);
    else
        stream->failure = "the client has closed the connection; perhaps it does not trust the "
                          "certificate";
    return (int)count;
}

static int bio_read(BIO *bio, char *to, int wanted)
{
    struct tls_stream *stream = BIO_get_data(bio);
    BIO_clear_retry_flags(bio);
    if (stream->fd >= 0)
        return socket_read(bio, stream, to, (size_t)wanted);
    size_t size = stream->input.size < (size_t)wanted ? stream->input.size : (size_t)wanted;
    if (size == 0) {
        BIO_set_retry_read(bio);
        return -1;
    }
    memcpy(to, stream->input.data, size);
    stream->input = base_bytes_of(stream->input.data + size, stream->input.size - size);
    return (int)size;
}

static int bio_write(BIO *bio, const char *from, int size)
{
    struct tls_stream *stream = BIO_get_data(bio);
    BIO_clear_retry_flags(bio);
    if (stream->fd >= 0) {
        ssize_t count = send(stream->fd, from, (size_t)size, MSG_NOSIGNAL);
        if (count < 0 && (errno == EAGAIN || errno == EINTR))
            BIO_set_retry_write(bio);
        return (int)count;
    }
    if (stream->out == &stream->unsent && stream->unsent.size > UNSENT_SIZE_MAX) {
        stream->failure = restless;
        return -1;
    }
    base_builder_append(stream->out, base_bytes_of(from, (size_t)size));
    return size;
}

static long bio_control(BIO *bio, int command, long number, void *pointer)
{
    (void)bio;
    (void)number;
    (void)pointer;
    return command == BIO_CTRL_FLUSH;
}

static BIO_METHOD *bio_method;

static void bio_method_make(void)
{
    bio_method = BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "torc");
    TORC_ASSERT(bio_method != NULL);
    BIO_meth_set_read(bio_method, bio_read);
    BIO_meth_set_write(bio_method, bio_write);
    BIO_meth_set_ctrl(bio_method, bio_control);
}

/* ---- The handshake ---- */

struct tls_stream *tls_stream_new(const struct tls_context *context, int fd)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    TORC_ASSERT(fd >= 0);
    pthread_once(&once, bio_method_make);
    struct tls_stream *stream = malloc(sizeof(*stream));
    SSL *ssl = SSL_new(context->ssl);
    BIO *bio = BIO_new(bio_method);
    TORC_ASSERT(stream != NULL && ssl != NULL && bio != NULL);
    *stream = (struct tls_stream){.ssl = ssl,
                                  .fd = fd,
                                  .out = &stream->unsent,
                                  .unsent = base_builder_empty(base_allocator_system())};
    BIO_set_data(bio, stream);
    BIO_set_init(bio, 1);
    SSL_set_bio(ssl, bio, bio);
    SSL_set_accept_state(ssl);
    return stream;
}

void tls_stream_free(struct tls_stream *stream)
{
    if (stream == NULL)
        return;
    SSL_free(stream->ssl);
    base_builder_fini(&stream->unsent);
    free(stream);
}

/* Also empties the thread's queue of errors, which would make the next call of any stream fail. */
static enum tls_step fail(struct tls_stream *stream)
{
    long verdict = SSL_get_verify_result(stream->ssl);
    bool has_reason = ERR_peek_error() != 0;
    const char *reason = tls_pem_reason();
    if (stream->failure != NULL)
        return TLS_FAILED;
    if (verdict != X509_V_OK)
        stream->failure = X509_verify_cert_error_string(verdict);
    else
        stream->failure = has_reason ? reason : "the client has closed the connection";
    return TLS_FAILED;
}

static void on_message(int writing, int version, int type, const void *bytes, size_t size, SSL *ssl,
                       void *context)
{
    struct tls_stream *stream = context;
    (void)version;
    (void)bytes;
    (void)size;
    (void)ssl;
    if (!writing && type == SSL3_RT_HANDSHAKE && ++stream->key_changes > KEY_CHANGES_MAX) {
        stream->failure = restless;
        stream->input.size = 0;
    }
}

enum tls_step tls_stream_handshake(struct tls_stream *stream)
{
    TORC_ASSERT(stream->fd >= 0 && stream->failure == NULL);
    ERR_clear_error();
    int result = SSL_do_handshake(stream->ssl);
    switch (SSL_get_error(stream->ssl, result)) {
    case SSL_ERROR_NONE:
        ERR_clear_error();
        stream->fd = -1;
        SSL_set_msg_callback(stream->ssl, on_message);
        SSL_set_msg_callback_arg(stream->ssl, stream);
        (void)SSL_free_buffers(stream->ssl);
        return TLS_DONE;
    case SSL_ERROR_WANT_READ:
        return TLS_WANTS_READ;
    case SSL_ERROR_WANT_WRITE:
        return TLS_WANTS_WRITE;
    default:
        return fail(stream);
    }
}

const char *tls_stream_failure(const struct tls_stream *stream)
{
    TORC_ASSERT(stream->failure != NULL);
    return stream->failure;
}

/* ---- After the handshake ---- */

bool tls_stream_has_client_certificate(const struct tls_stream *stream)
{
    TORC_ASSERT(stream->fd < 0);
    return SSL_get0_peer_certificate(stream->ssl) != NULL;
}

enum tls_step tls_stream_decrypt(struct tls_stream *stream, struct base_bytes input, uint8_t *plain,
                                 size_t *ret_size)
{
    TORC_ASSERT(stream->fd < 0 && stream->failure == NULL);
    size_t room = input.size + TLS_RECORD_SIZE_MAX, size = 0;
    enum tls_step step = TLS_DONE;
    stream->input = input;
    stream->key_changes = 0;
    /* OpenSSL does not read ahead, and each call has room for a whole record. So once the input is
     * used up, it holds no more than an incomplete record. */
    while (step == TLS_DONE && stream->input.size > 0) {
        size_t count = 0;
        int result = SSL_read_ex(stream->ssl, plain + size, room - size, &count);
        int error = result == 1 ? SSL_ERROR_NONE : SSL_get_error(stream->ssl, result);
        size += count;
        if (error == SSL_ERROR_ZERO_RETURN)
            step = TLS_ENDED;
        else if (stream->failure != NULL ||
                 (error != SSL_ERROR_NONE && error != SSL_ERROR_WANT_READ))
            step = fail(stream);
    }
    TORC_ASSERT(step != TLS_DONE || SSL_pending(stream->ssl) == 0);
    stream->input = base_bytes_of(NULL, 0);
    *ret_size = size;
    return step;
}

/* Records must be sent in the order in which they were made. */
static void output_begin(struct tls_stream *stream, struct base_builder *out)
{
    TORC_ASSERT(stream->fd < 0);
    if (stream->unsent.size > 0) {
        base_builder_append(out, base_builder_bytes(&stream->unsent));
        base_builder_fini(&stream->unsent);
    }
    stream->out = out;
}

enum tls_step tls_stream_encrypt(struct tls_stream *stream, struct base_bytes plain,
                                 struct base_builder *out)
{
    TORC_ASSERT(plain.size > 0 && stream->failure == NULL);
    size_t count, overhead = (plain.size / TLS_RECORD_SIZE_MAX + 1) * RECORD_OVERHEAD_MAX;
    output_begin(stream, out);
    base_builder_reserve(out, out->size + plain.size + overhead);
    int result = SSL_write_ex(stream->ssl, plain.data, plain.size, &count);
    stream->out = &stream->unsent;
    return result == 1 ? TLS_DONE : fail(stream);
}

void tls_stream_end(struct tls_stream *stream, struct base_builder *out)
{
    output_begin(stream, out);
    if (stream->failure == NULL)
        (void)SSL_shutdown(stream->ssl);
    ERR_clear_error();
    stream->out = &stream->unsent;
}
