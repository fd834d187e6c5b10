/*
 * Finds the changes of transactions that are committed, and still only prepared in some shard. The shard that has
 * decided keeps the commit until all others have applied it, so the summaries of one instant have all such commits.
 */
#include "admin/services/record/changes_int.h"
#include "lib/base/mutant.h"
#include "ring/token.h"
#include "shard/txn/entry.h"

/* In the overlay, the value of a name is this struct, then the new value or the changed pieces. */
struct stored_change {
    bool deleted;
    struct shard_data data;
};

void recorder_prepared_ask(struct recorder_changes *changes, struct recorder_lane *lane)
{
    const struct recorder_survey *survey = changes->try.survey;
    struct recorder_lane_progress *progress = &lane->progress;
    for (; progress->asked_at < survey->shard_count && !TORC_MUTANT(HISTORY_NO_OVERLAY);
         progress->asked_at++, progress->asked_part = 0) {
        const struct recorder_shard *shard = &survey->shards[progress->asked_at];
        for (; shard->node_at == lane->node_at && progress->asked_part < shard->prepared.size;
             progress->asked_part += TXN_ATTEMPT_SIZE) {
            const uint8_t *at = shard->prepared.data + progress->asked_part;
            struct base_bytes none;
            struct txn_attempt attempt;
            if (recorder_reader_is_full(&lane->reader))
                return;
            if (store_batch_find(survey->committed, base_bytes_of(at, TXN_ATTEMPT_SIZE), &none) !=
                TORC_OK)
                continue;
            if (txn_attempt_read(at, &attempt) != TORC_OK) {
                (void)recorder_reader_reject(&lane->reader);
                return;
            }
            shard_key_attempt_write(recorder_reader_add_key(&lane->reader, SHARD_KEY_ATTEMPT_SIZE),
                                    shard->id, SHARD_ATTEMPT_PREPARED, &attempt);
        }
    }
}

enum recorder_step recorder_prepared_take(struct recorder_changes *changes,
                                          struct recorder_lane *lane, struct base_bytes key,
                                          struct base_bytes value)
{
    struct base_builder *room = &lane->begun;
    struct shard_prepared prepared;
    struct shard_change change;
    (void)key;
    if (value.data == NULL || shard_prepared_read(value, &prepared) != TORC_OK)
        return recorder_reader_reject(&lane->reader);
    for (size_t cursor = 0; shard_prepared_change_next(prepared.changes, &cursor, &change);) {
        const struct stored_change stored = {change.deleted, change.data};
        if (!recorder_name_is_valid(change.key))
            return recorder_reader_reject(&lane->reader);
        base_builder_append(room, base_bytes_of(&stored, sizeof(stored)));
        base_builder_append(room, change.data.piece_size != 0 ? change.pieces : change.data.value);
        store_batch_put(changes->overlay, change.key, base_builder_bytes(room));
        base_builder_clear(room);
    }
    return RECORDER_GOES_ON;
}

void recorder_overlay_name(struct recorder_changes *changes)
{
    struct base_bytes name, value;
    for (size_t cursor = 0; store_batch_next(changes->overlay, &cursor, &name, &value);)
        recorder_names_add(&changes->names, name, ring_token(name, changes->try.survey->vnode_bits),
                           NULL);
}

bool recorder_overlay_find(const struct recorder_changes *changes, struct base_bytes name,
                           struct shard_change *ret_change)
{
    struct stored_change stored;
    struct base_bytes value;
    if (store_batch_count(changes->overlay) == 0 ||
        store_batch_find(changes->overlay, name, &value) != TORC_OK)
        return false;
    memcpy(&stored, value.data, sizeof(stored));
    value = base_bytes_of(value.data + sizeof(stored), value.size - sizeof(stored));
    *ret_change =
        (struct shard_change){.key = name, .deleted = stored.deleted, .data = stored.data};
    if (stored.data.piece_size != 0)
        ret_change->pieces = value;
    else
        ret_change->data.value = value;
    return true;
}
