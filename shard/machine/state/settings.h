/*
 * shard/machine/state/settings -- the part of the cluster map that decides what a group's entries do: the
 * limits of sizes, the loading mark, and the history.
 *
 * Replicas get a new map at different times, so the machine never looks at one. The leader copies
 * the settings from its map into a SETTINGS entry, and they hold from that slot on.
 */
#ifndef TORC_SHARD_MACHINE_STATE_SETTINGS_H
#define TORC_SHARD_MACHINE_STATE_SETTINGS_H

#include <stddef.h>
#include <stdint.h>

#include "shard/machine/format/keys.h"
#include "lib/wire/op.h"

enum {
    SHARD_SETTINGS_REQUEST_SIZE =
        WIRE_REQUEST_HEADER_SIZE + WIRE_OP_HEADER_SIZE + WIRE_STRING_SETTINGS_SIZE
};

/* Writes the leader's request SETTINGS. The request does nothing unless its version is higher than
 * the group's, so a leader with an old map undoes nothing. Returns the size. */
size_t shard_settings_request_write(uint8_t at[SHARD_SETTINGS_REQUEST_SIZE],
                                    const struct shard_settings *settings);

/* Whether the group is part of a standby, paused or not. Only LOAD changes its keys and pages then. */
static inline bool shard_settings_are_standby(const struct shard_settings *settings)
{
    return settings->mark == WIRE_MARK_STANDBY || settings->mark == WIRE_MARK_PAUSED;
}

/* Whether no key and no field expires. The cluster then lags behind a Redis, which may have extended any expiry
 * already, and which sends a deletion for each one that has passed. */
static inline bool shard_settings_keep_expired(const struct shard_settings *settings)
{
    return settings->mark == WIRE_MARK_FOLLOWS;
}

/* For shard_settings_refuse. */
bool shard_mark_refuses(const struct shard_settings *settings, const struct wire_request *request,
                        bool writes);

/* Returns true if the loading mark keeps the request out. Without the mark, a loader's writes are
 * kept out: a late copy of one could replace what a client has written since. */
static inline bool shard_settings_refuse(const struct shard_settings *settings,
                                         const struct wire_request *request, bool writes)
{
    if (!settings->is_loading)
        return wire_client_is_loader(request->client) && writes;
    return shard_mark_refuses(settings, request, writes);
}

#endif /* TORC_SHARD_MACHINE_STATE_SETTINGS_H */
