/*
 * Reads the journals of a node's shards from their last positions on, and collects their names. The keys of a GET
 * ascend, so a journal's head comes before its full rows, although its open row follows them in the stream.
 */
#include "admin/cli/command.h"
#include "admin/services/record/changes_int.h"
#include "ring/token.h"

enum { ROW_SIZE = SHARD_JOURNAL_ROW_SIZE };

/* Part 0 of a journal is its head, and the others are its full rows. */
void recorder_journals_ask(struct recorder_changes *changes, struct recorder_lane *lane)
{
    const struct cut_snapshot *snapshot = changes->try.snapshot;
    struct recorder_lane_progress *progress = &lane->progress;
    struct cut_reader *reader = &lane->reader;
    for (; progress->asked_at < snapshot->shard_count;
         progress->asked_at++, progress->asked_part = 0) {
        const struct cut_shard *shard = &snapshot->shards[progress->asked_at];
        uint64_t first_row = shard->position / ROW_SIZE;
        if (shard->node_at != lane->node_at || !shard->is_covered ||
            shard->position == shard->journal.end)
            continue;
        for (; first_row + progress->asked_part <= shard->journal.end / ROW_SIZE;
             progress->asked_part++) {
            if (cut_reader_is_full(reader))
                return;
            if (progress->asked_part == 0)
                (void)shard_journal_head_key(cut_reader_add_key(reader, SHARD_KEY_STATE_SIZE),
                                             shard->id);
            else
                (void)shard_journal_row_key(cut_reader_add_key(reader, SHARD_JOURNAL_ROW_KEY_SIZE),
                                            shard->id, first_row + progress->asked_part - 1);
        }
    }
}

/* Takes the bytes of the row with this number. False: they are damaged. */
static bool records_take(struct recorder_changes *changes, struct recorder_lane *lane,
                         const struct cut_shard *shard, uint64_t row, struct base_bytes bytes)
{
    const struct cut_snapshot *snapshot = changes->try.snapshot;
    size_t skipped = row == shard->position / ROW_SIZE ? shard->position % ROW_SIZE : 0, cursor = 0;
    struct shard_journal_record record;
    enum torc_status status;
    if (bytes.size > skipped)
        base_builder_append(&lane->begun,
                            base_bytes_of(bytes.data + skipped, bytes.size - skipped));
    while ((status = shard_journal_record_next(base_builder_bytes(&lane->begun), &cursor,
                                               &record)) == TORC_OK) {
        if (!cut_name_is_valid(record.name))
            return false;
        uint64_t token = ring_token(record.name, snapshot->vnode_bits);
        const struct cut_vnode *vnode = &snapshot->vnodes[ring_vnode(token, snapshot->vnode_bits)];
        if (!vnode->has_gap)
            recorder_names_add(&changes->names, record.name, token, &record.replaced);
    }
    if (cursor > 0)
        base_builder_consume(&lane->begun, cursor);
    return status == TORC_NOT_FOUND;
}

/* False: the row is missing or damaged. */
static bool row_take(struct recorder_changes *changes, struct recorder_lane *lane,
                     const struct cut_shard *shard, struct base_bytes key, struct base_bytes value)
{
    uint64_t next_row = shard->position / ROW_SIZE;
    if (key.size == SHARD_KEY_STATE_SIZE) {
        struct shard_journal_span span;
        struct base_bytes open;
        if (shard_journal_head_read(value, &span, &open) != TORC_OK ||
            span.end != shard->journal.end)
            return false;
        lane->open_row.size = lane->begun.size = 0;
        base_builder_append(&lane->open_row, open);
    } else {
        uint64_t row = base_get_be64(key.data + SHARD_KEY_STATE_SIZE);
        if (value.size != ROW_SIZE || !records_take(changes, lane, shard, row, value))
            return false;
        next_row = row + 1;
    }
    return next_row < shard->journal.end / ROW_SIZE ||
           (records_take(changes, lane, shard, next_row, base_builder_bytes(&lane->open_row)) &&
            lane->begun.size == 0);
}

/* A journal that cannot be read would fail every try. As a gap it costs only new images. */
enum admin_step recorder_journals_take(struct recorder_changes *changes, struct recorder_lane *lane,
                                       struct base_bytes key, struct base_bytes value)
{
    struct cut_shard *shard = cut_snapshot_find(changes->try.snapshot, base_get_be32(key.data + 1));
    if (shard->is_covered && !row_take(changes, lane, shard, key, value)) {
        shard->is_covered = false;
        shard->is_unreadable = true;
        recorder_note(changes->try.context, "history_journal_damaged", true,
                      "the journal of shard %u on node %u cannot be read; run %s", shard->id,
                      lane->reader.node, ADMIN_COMMAND("verify"));
    }
    return ADMIN_GOES_ON;
}
