/* Reads any bytes as a source's stream, whole and in small pieces. Both must give the same commands and
 * offsets, in bounded memory. */
#include "admin/data/source/stream.h"
#include "lib/base/assert.h"
#include "lib/base/hash.h"
#include "tests/lib/counting.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

enum { COMMAND_SIZE_MAX = 512, START = 1000 };

/* Returns a checksum of all commands. */
static uint64_t read_all(struct base_bytes input, size_t piece_size)
{
    struct counting counting;
    struct admin_source_stream stream;
    struct admin_source_command command;
    enum router_token_result parsed = ROUTER_TOKEN_PARTIAL;
    uint64_t checksum = 0, offset = START;
    admin_source_stream_init(&stream, counting_init(&counting), START, COMMAND_SIZE_MAX);
    for (size_t at = 0; at < input.size && parsed == ROUTER_TOKEN_PARTIAL; at += piece_size) {
        size_t size = input.size - at < piece_size ? input.size - at : piece_size;
        admin_source_stream_add(&stream, base_bytes_of(input.data + at, size));
        while ((parsed = admin_source_stream_next(&stream, &command)) == ROUTER_TOKEN_WHOLE) {
            TORC_ASSERT(command.count > 0 && input.data[offset - START] == '*');
            TORC_ASSERT(command.end_offset > offset && command.end_offset <= START + at + size);
            offset = command.end_offset;
            for (size_t i = 0; i < command.count; i++)
                checksum = base_hash_seeded(command.words[i], checksum + offset);
        }
    }
    TORC_ASSERT(stream.offset == offset &&
                (parsed == ROUTER_TOKEN_MALFORMED) == (stream.flaw != NULL));
    TORC_ASSERT(counting.bytes_peak < 4 * (ROUTER_RESP_INLINE_SIZE_MAX + piece_size));
    admin_source_stream_fini(&stream);
    counting_fini(&counting);
    return checksum;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct base_bytes input = base_bytes_of(data, size);
    uint64_t whole = read_all(input, size), cut = read_all(input, 1 + size % 13);
    TORC_ASSERT(whole == cut);
    return 0;
}
