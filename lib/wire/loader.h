/*
 * lib/wire/loader -- the id of a loader under WIRE_MARK_FOLLOWS.
 *
 * The id names a version of the settings, and shards refuse its writes under any other version. So a loader that
 * raises the version knows that no late request of an earlier loader can change a key any more.
 */
#ifndef TORC_LIB_WIRE_LOADER_H
#define TORC_LIB_WIRE_LOADER_H

#include <stdint.h>

#include "lib/wire/op.h"

static inline struct wire_client_id wire_loader_of_version(uint64_t settings_version,
                                                           uint32_t random)
{
    return (struct wire_client_id){.high = WIRE_LOADER_HIGH,
                                   .low = settings_version << 32 | random};
}

static inline bool wire_loader_has_version(struct wire_client_id loader, uint64_t settings_version)
{
    return loader.low >> 32 == (uint32_t)settings_version;
}

#endif /* TORC_LIB_WIRE_LOADER_H */
