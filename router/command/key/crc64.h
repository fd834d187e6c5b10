/*
 * router/command/key/crc64 -- the checksum at the end of a payload of DUMP: CRC-64 with Jones's
 * polynomial, reflected, starting at 0.
 */
#ifndef TORC_ROUTER_COMMAND_KEY_CRC64_H
#define TORC_ROUTER_COMMAND_KEY_CRC64_H

#include <stdint.h>

#include "base/bytes.h"

uint64_t router_crc64(struct base_bytes bytes);
/* Goes on from `crc`, the checksum of all earlier bytes. */
uint64_t router_crc64_extend(uint64_t crc, struct base_bytes bytes);

#endif /* TORC_ROUTER_COMMAND_KEY_CRC64_H */
