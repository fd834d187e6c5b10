#include "router/rdb/crc64.h"

/* The polynomial 0xad93d23594c935a9 with its bits reversed. */
static const uint64_t polynomial = UINT64_C(0x95ac9329ac4bc9b5);

enum {
    SLICES = 8,       /* Bytes that one step handles, each with a table of its own. */
    SLICED_MIN = 512, /* From this size on, the extra tables save more time than they cost. */
};

/*
 * tables[0][b] is the part of the checksum that a byte b causes, and tables[i][b] the same when i
 * bytes follow it. The part of a byte is the exclusive or of the parts of its bits. The tables are
 * made again for each checksum, because cores have no global variables. That takes a microsecond.
 */
static void tables_fill(uint64_t tables[SLICES][256], unsigned count)
{
    tables[0][0] = 0;
    uint64_t crc = 1;
    for (unsigned bit = 128; bit > 0; bit >>= 1) {
        crc = crc >> 1 ^ (polynomial & -(crc & 1));
        for (unsigned above = 0; above < 256; above += 2 * bit)
            tables[0][above + bit] = tables[0][above] ^ crc;
    }
    for (unsigned i = 1; i < count; i++) {
        for (unsigned byte = 0; byte < 256; byte++) {
            crc = tables[i - 1][byte];
            tables[i][byte] = crc >> 8 ^ tables[0][crc & 0xff];
        }
    }
}

uint64_t rdb_crc64(struct base_bytes bytes)
{
    return rdb_crc64_extend(0, bytes);
}

uint64_t rdb_crc64_extend(uint64_t crc, struct base_bytes bytes)
{
    uint64_t tables[SLICES][256];
    size_t at = 0;
    bool sliced = bytes.size >= SLICED_MIN;
    tables_fill(tables, sliced ? SLICES : 1);
    for (; sliced && bytes.size - at >= SLICES; at += SLICES) {
        uint64_t next = crc ^ base_get_le64(bytes.data + at);
        crc = 0;
#pragma GCC unroll 8 /* Otherwise the lookups run one after another, and take twice as long. */
        for (unsigned i = 0; i < SLICES; i++)
            crc ^= tables[SLICES - 1 - i][next >> 8 * i & 0xff];
    }
    for (; at < bytes.size; at++)
        crc = tables[0][(crc ^ bytes.data[at]) & 0xff] ^ crc >> 8;
    return crc;
}
