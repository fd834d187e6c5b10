/*
 * The first byte chooses the version of TLS, and where the other bytes go: into the handshake, into
 * the records after it, or through the client, whose records are then cut into pieces. A stream must
 * give out exactly the bytes that the client has encrypted.
 */
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "lib/base/assert.h"
#include "tests/unit/router/tls/rig.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

enum { INPUT_SIZE_MAX = 64 * 1024 };

static struct tls_context *context;
static SSL_CTX *clients[2];

static void prepare(void)
{
    struct rig_files files;
    rig_files_make(&files);
    context = rig_context(&files);
    clients[0] = rig_clients(&files, TLS1_2_VERSION);
    clients[1] = rig_clients(&files, TLS1_3_VERSION);
    scratch_remove(files.dir);
}

/* Each call gets no more room than it may need, so that the sanitizer sees an overflow. */
static void decrypt(struct tls_stream *stream, struct base_bytes wire, size_t piece,
                    struct base_bytes expected)
{
    enum tls_step step = TLS_DONE;
    size_t total = 0;
    for (size_t at = 0, size; at < wire.size && step == TLS_DONE; at += piece) {
        struct base_bytes input =
            base_bytes_of(wire.data + at, wire.size - at < piece ? wire.size - at : piece);
        uint8_t *plain = malloc(input.size + TLS_RECORD_SIZE_MAX);
        step = tls_stream_decrypt(stream, input, plain, &size);
        TORC_ASSERT(size <= expected.size - total);
        TORC_ASSERT(size == 0 || memcmp(plain, expected.data + total, size) == 0);
        total += size;
        free(plain);
    }
    TORC_ASSERT(total == expected.size);
}

static void after_handshake(struct rig_pair *pair, struct base_bytes bytes, bool encrypted)
{
    struct base_builder wire = base_builder_empty(base_allocator_system());
    enum tls_step step = rig_pair_shake(pair);
    TORC_ASSERT(step == TLS_DONE);
    if (encrypted) {
        int written = SSL_write(pair->client, bytes.data, (int)bytes.size);
        TORC_ASSERT(written == (int)bytes.size);
        rig_pair_take(pair, &wire);
    }
    base_builder_append(&wire, bytes);
    decrypt(pair->stream, base_builder_bytes(&wire), 1 + (size_t)bytes.data[0] * bytes.data[0],
            base_bytes_of(bytes.data, encrypted ? bytes.size : 0));
    tls_stream_end(pair->stream, &wire);
    base_builder_fini(&wire);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct rig_pair pair;
    if (size < 2 || size > INPUT_SIZE_MAX)
        return 0;
    if (context == NULL)
        prepare();
    rig_pair_open(&pair, context, clients[data[0] & 1]);
    if ((data[0] & 6) != 0) {
        after_handshake(&pair, base_bytes_of(data + 1, size - 1), (data[0] & 4) != 0);
    } else {
        ssize_t written = write(pair.client_fd, data + 1, size - 1);
        enum tls_step step = tls_stream_handshake(pair.stream);
        TORC_ASSERT(written > 0 && step != TLS_DONE);
        TORC_ASSERT(step != TLS_FAILED || strchr(tls_stream_failure(pair.stream), '"') == NULL);
    }
    rig_pair_close(&pair);
    return 0;
}
