/*
 * router/rdb/crc64 -- the checksum at the end of an RDB file, and of a payload of DUMP: CRC-64 with Jones's
 * polynomial, reflected, starting at 0.
 */
#ifndef TORC_ROUTER_RDB_CRC64_H
#define TORC_ROUTER_RDB_CRC64_H

#include <stdint.h>

#include "lib/base/bytes.h"

uint64_t rdb_crc64(struct base_bytes bytes);
/* Goes on from `crc`, the checksum of all earlier bytes. */
uint64_t rdb_crc64_extend(uint64_t crc, struct base_bytes bytes);

#endif /* TORC_ROUTER_RDB_CRC64_H */
