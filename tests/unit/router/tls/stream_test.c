#include "router/tls/stream.h"

#include <criterion/criterion.h>
#include <unistd.h>

#include "tests/unit/router/tls/rig.h"

#ifdef __SANITIZE_ADDRESS__
size_t __sanitizer_get_current_allocated_bytes(void);
#else
#include <malloc.h>
#endif

enum { SENT_SIZE = 50000 };

static const int versions[] = {TLS1_2_VERSION, TLS1_3_VERSION};
static struct rig_files files;
static struct tls_context *context;
static SSL_CTX *clients;
static struct rig_pair pair;
static struct base_builder wire;
static uint8_t sent[SENT_SIZE], plain[2 * SENT_SIZE + TLS_RECORD_SIZE_MAX];

static void begin(void)
{
    rig_files_make(&files);
    context = rig_context(&files);
    wire = base_builder_empty(base_allocator_system());
    for (size_t i = 0; i < SENT_SIZE; i++)
        sent[i] = (uint8_t)(i % 251);
}

static void end(void)
{
    base_builder_fini(&wire);
    tls_context_free(context);
    scratch_remove(files.dir);
}

TestSuite(tls_stream, .init = begin, .fini = end);

static void open_pair(int version)
{
    clients = rig_clients(&files, version);
    rig_pair_open(&pair, context, clients);
    wire.size = 0;
}

static void connect_pair(int version)
{
    open_pair(version);
    cr_assert_eq(rig_pair_shake(&pair), TLS_DONE);
}

static void close_pair(void)
{
    rig_pair_close(&pair);
    SSL_CTX_free(clients);
}

/* Decrypts all that the client has written, in pieces of this size. */
static enum tls_step decrypt(size_t piece, size_t *ret_size)
{
    enum tls_step step = TLS_DONE;
    *ret_size = wire.size = 0;
    rig_pair_take(&pair, &wire);
    for (size_t at = 0, size; at < wire.size && step == TLS_DONE; at += piece) {
        struct base_bytes input =
            base_bytes_of(wire.data + at, wire.size - at < piece ? wire.size - at : piece);
        step = tls_stream_decrypt(pair.stream, input, plain + *ret_size, &size);
        *ret_size += size;
    }
    return step;
}

static void expect_reply(void)
{
    char reply[8];
    wire.size = 0;
    cr_assert_eq(tls_stream_encrypt(pair.stream, base_bytes_text("+OK"), &wire), TLS_DONE);
    cr_assert_eq(write(pair.server_fd, wire.data, wire.size), (ssize_t)wire.size);
    cr_assert_eq(SSL_read(pair.client, reply, sizeof(reply)), 3);
    cr_assert_arr_eq(reply, "+OK", 3);
}

/* Wherever the input is cut, its last byte brings out all of the text. */
Test(tls_stream, nothing_stays_inside)
{
    static const size_t pieces[] = {1, 5, 1000, TLS_RECORD_SIZE_MAX + 22, (size_t)2 * SENT_SIZE};
    for (size_t i = 0, size; i < 2 * sizeof(pieces) / sizeof(pieces[0]); i++) {
        connect_pair(versions[i % 2]);
        cr_assert_eq(SSL_write(pair.client, sent, SENT_SIZE), SENT_SIZE);
        cr_assert_eq(decrypt(pieces[i / 2], &size), TLS_DONE);
        cr_assert_eq(size, SENT_SIZE);
        cr_assert_arr_eq(plain, sent, SENT_SIZE);
        expect_reply();
        close_pair();
    }
}

/* A client of TLS 1.3 sends its first command before the server has ended the handshake. */
Test(tls_stream, the_handshake_leaves_commands_in_the_socket)
{
    size_t size;
    open_pair(TLS1_3_VERSION);
    cr_assert_lt(SSL_do_handshake(pair.client), 1);
    cr_assert_eq(tls_stream_handshake(pair.stream), TLS_WANTS_READ);
    cr_assert_eq(SSL_write(pair.client, "PING", 4), 4);
    cr_assert_eq(tls_stream_handshake(pair.stream), TLS_DONE);
    cr_assert(decrypt(SENT_SIZE, &size) == TLS_DONE && size == 4);
    close_pair();
}

Test(tls_stream, a_client_that_has_ended_still_gets_replies)
{
    for (size_t i = 0, size; i < 2; i++) {
        connect_pair(versions[i]);
        cr_assert(SSL_write(pair.client, "PING", 4) == 4 && SSL_shutdown(pair.client) == 0);
        cr_assert(decrypt(SENT_SIZE, &size) == TLS_ENDED && size == 4);
        expect_reply();
        close_pair();
    }
}

Test(tls_stream, a_changed_byte_fails)
{
    size_t size;
    connect_pair(TLS1_3_VERSION);
    cr_assert(SSL_write(pair.client, "PING", 4) == 4 && SSL_write(pair.client, "QUIT", 4) == 4);
    rig_pair_take(&pair, &wire);
    wire.data[wire.size - 20] ^= 1;
    cr_assert_eq(tls_stream_decrypt(pair.stream, base_builder_bytes(&wire), plain, &size),
                 TLS_FAILED);
    cr_assert_eq(size, 4);
    cr_assert_not_null(strstr(tls_stream_failure(pair.stream), "bad record mac"));
    close_pair();
}

static void change_keys(unsigned count)
{
    for (unsigned i = 0; i < count; i++)
        cr_assert(SSL_key_update(pair.client, SSL_KEY_UPDATE_REQUESTED) == 1 &&
                  SSL_write(pair.client, "x", 1) == 1);
}

Test(tls_stream, keys_may_change_but_not_all_the_time)
{
    size_t size;
    connect_pair(TLS1_3_VERSION);
    for (int i = 0; i < 100; i++) {
        change_keys(1);
        cr_assert(decrypt(SENT_SIZE, &size) == TLS_DONE && size == 1);
        expect_reply();
    }
    change_keys(20);
    cr_assert_eq(decrypt(SENT_SIZE, &size), TLS_FAILED);
    close_pair();
}

Test(tls_stream, old_versions_and_weak_ciphers_are_refused)
{
    open_pair(TLS1_1_VERSION);
    SSL_set_security_level(pair.client, 0);
    SSL_set_min_proto_version(pair.client, TLS1_VERSION);
    cr_assert_eq(rig_pair_shake(&pair), TLS_FAILED);
    cr_assert_str_eq(tls_stream_failure(pair.stream), "unsupported protocol");
    close_pair();
    open_pair(TLS1_2_VERSION);
    cr_assert(SSL_set_cipher_list(pair.client, "ECDHE-ECDSA-AES128-SHA"));
    cr_assert_eq(rig_pair_shake(&pair), TLS_FAILED);
    cr_assert_str_eq(tls_stream_failure(pair.stream), "no shared cipher");
    close_pair();
}

/* ---- Memory ---- */

static size_t heap_size(void)
{
#ifdef __SANITIZE_ADDRESS__
    return __sanitizer_get_current_allocated_bytes();
#else
    struct mallinfo2 heap = mallinfo2();
    return heap.uordblks + heap.hblkhd;
#endif
}

static void expect_memory(const char *what, size_t least, size_t most)
{
    size_t size = heap_size();
    tls_stream_free(pair.stream);
    pair.stream = NULL;
    size -= heap_size();
    cr_assert(least < size && size <= most, "%s: %zu bytes", what, size);
    close_pair();
}

Test(tls_stream, a_stream_with_half_a_record_keeps_its_limit)
{
    for (size_t i = 0, size; i < 2; i++) {
        connect_pair(versions[i]);
        expect_reply();
        cr_assert_eq(SSL_write(pair.client, sent, 100), 100);
        wire.size = 0;
        rig_pair_take(&pair, &wire);
        cr_assert_eq(tls_stream_decrypt(pair.stream, base_bytes_of(wire.data, 50), plain, &size),
                     TLS_DONE);
        expect_memory("half a record", TLS_RECORD_SIZE_MAX, TLS_STREAM_MEMORY);
    }
}

/* The first message announces the largest size that OpenSSL takes. */
static void announce_large_message(void)
{
    static const uint8_t head[] = {22, 3, 1, 0x40, 0, 1, 2, 1, 0};
    open_pair(TLS1_3_VERSION);
    cr_assert_eq(write(pair.client_fd, head, sizeof(head)), (ssize_t)sizeof(head));
    cr_assert_eq(write(pair.client_fd, sent, TLS_RECORD_SIZE_MAX - 4), TLS_RECORD_SIZE_MAX - 4);
    cr_assert_eq(tls_stream_handshake(pair.stream), TLS_WANTS_READ);
}

Test(tls_stream, a_large_handshake_keeps_its_limit)
{
    announce_large_message();
    cr_assert_eq(write(pair.client_fd, "\x16\3\1\x40\0", 5), 5);
    cr_assert_eq(tls_stream_handshake(pair.stream), TLS_FAILED);
    cr_assert_not_null(strstr(tls_stream_failure(pair.stream), "larger than 24KiB"));
    close_pair();
    announce_large_message();
    expect_memory("a large first message", TLS_STREAM_MEMORY, TLS_HANDSHAKE_MEMORY);
}
