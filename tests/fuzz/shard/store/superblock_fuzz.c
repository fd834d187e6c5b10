/* Decodes any bytes as a superblock. An accepted one must encode to the same bytes. Hardly any
 * input has a correct checksum, so each one is also tried with the checksum corrected. */
#include "shard/store/log/superblock.h"

#include <string.h>

#include "lib/base/assert.h"
#include "lib/base/bytes.h"
#include "lib/base/hash.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

enum { AT_HASH = 8, AT_VERSION = 16, AT_END = 120 };

static void check(const uint8_t *bytes)
{
    struct store_superblock superblock;
    uint8_t again[STORE_SUPERBLOCK_SIZE];
    enum torc_status status = store_superblock_decode(bytes, &superblock);
    TORC_ASSERT(status == TORC_OK || status == TORC_MALFORMED || status == TORC_NEWER);
    if (status != TORC_OK)
        return;
    store_superblock_encode(&superblock, again);
    TORC_ASSERT(memcmp(bytes, again, AT_HASH) == 0);
    TORC_ASSERT(memcmp(bytes + AT_VERSION, again + AT_VERSION, AT_END - AT_VERSION) == 0);
    TORC_ASSERT(superblock.segment_size % superblock.block_size == 0);
    TORC_ASSERT(superblock.oldest <= superblock.position.segment);
    TORC_ASSERT((uint64_t)superblock.position.block * superblock.block_size <=
                superblock.segment_size);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    uint8_t bytes[STORE_SUPERBLOCK_SIZE] = {0};
    memcpy(bytes, data, size < sizeof bytes ? size : sizeof bytes);
    check(bytes);
    memcpy(bytes, "torcsupr", AT_HASH);
    base_put_le64(bytes + AT_HASH,
                  base_hash(base_bytes_of(bytes + AT_VERSION, sizeof bytes - AT_VERSION)));
    check(bytes);
    return 0;
}
