#include "shard/machine/state/journal.h"

#include "shard/machine/state/state_int.h"

enum { ROW_SIZE = SHARD_JOURNAL_ROW_SIZE };

static uint8_t *open_row(struct shard_machine *machine)
{
    struct shard_journal *journal = &machine->journal;
    if (journal->head == NULL)
        journal->head = base_alloc_zero(machine->allocator, SHARD_JOURNAL_HEAD_SIZE);
    return journal->head + SHARD_JOURNAL_SPAN_SIZE;
}

enum torc_status shard_journal_open(struct shard_machine *machine)
{
    struct shard_journal *journal = &machine->journal;
    uint8_t room[SHARD_KEY_STATE_SIZE];
    struct base_bytes key = shard_journal_head_key(room, machine->config.group), open;
    struct store_value value;
    enum torc_status status = store_kv_get(machine->kv, NULL, key, &value);
    if (status != TORC_OK)
        return status == TORC_NOT_FOUND ? TORC_OK : status;
    status = shard_journal_head_read(value.bytes, &journal->span, &open);
    if (status == TORC_OK) {
        journal->head_sum = shard_sum_of_row(key, value.bytes);
        memcpy(open_row(machine), open.data, open.size);
    }
    store_value_release(&value);
    return status;
}

void shard_journal_close(struct shard_machine *machine)
{
    base_free(machine->allocator, machine->journal.head, SHARD_JOURNAL_HEAD_SIZE);
    base_builder_fini(&machine->journal.records);
}

/* ---- At the end of an entry ---- */

static void stream_append(struct shard_run *run, struct base_bytes bytes)
{
    struct shard_machine *machine = run->machine;
    struct shard_journal_span *span = &machine->journal.span;
    uint8_t *open = open_row(machine), key[SHARD_JOURNAL_ROW_KEY_SIZE];
    for (size_t at = 0; at < bytes.size;) {
        size_t used = span->end % ROW_SIZE;
        size_t size = bytes.size - at < ROW_SIZE - used ? bytes.size - at : ROW_SIZE - used;
        memcpy(open + used, bytes.data + at, size);
        if (used + size == ROW_SIZE) {
            shard_run_put(run,
                          shard_journal_row_key(key, machine->config.group, span->end / ROW_SIZE),
                          base_bytes_of(open, ROW_SIZE));
            memset(open, 0, ROW_SIZE);
        }
        span->end += size;
        at += size;
    }
}

/* Gives up the stream before `position`, and deletes some of its rows. */
static void stream_drop(struct shard_run *run, uint64_t position, uint64_t rows_max)
{
    struct shard_journal_span *span = &run->machine->journal.span;
    uint8_t key[SHARD_JOURNAL_ROW_KEY_SIZE];
    TORC_ASSERT(position <= span->end);
    if (position > span->first)
        span->first = position;
    for (uint64_t i = 0; i < rows_max && span->oldest_row < span->first / ROW_SIZE; i++)
        shard_run_delete(
            run, shard_journal_row_key(key, run->machine->config.group, span->oldest_row++));
}

static bool has_ever_owned(const struct shard_machine *machine)
{
    for (uint32_t vnode = 0; shard_vnode_next_in_memory(machine, &vnode); vnode++) {
        if (shard_vnode_state(machine, vnode)->move.epoch != 0)
            return true;
    }
    return false;
}

/* Ends the journal, and begins that of `history` if this is not 0. The stream skips to the next row. So no
 * earlier position is covered, even if the same history comes back: changes in between were not noted. */
static void history_change(struct shard_run *run, uint64_t history)
{
    static const uint8_t zeros[ROW_SIZE];
    struct shard_machine *machine = run->machine;
    struct shard_journal_span *span = &machine->journal.span;
    span->history = history;
    if (!has_ever_owned(machine))
        return;
    stream_append(run, base_bytes_of(zeros, ROW_SIZE - span->end % ROW_SIZE));
    stream_drop(run, span->end, SHARD_JOURNAL_TRIM_ROWS);
}

/* Returns the first position of the longest end of the stream that fits into the limit. */
static uint64_t first_within(const struct shard_journal_span *span, uint64_t size_max)
{
    uint64_t size = size_max < ROW_SIZE ? ROW_SIZE : size_max;
    return span->end <= size ? 0 : (span->end - size + ROW_SIZE - 1) / ROW_SIZE * ROW_SIZE;
}

void shard_journal_store(struct shard_run *run)
{
    struct shard_machine *machine = run->machine;
    struct shard_journal *journal = &machine->journal;
    struct shard_journal_span *span = &journal->span;
    /* Before the first count is done, a write does not look at the row that it replaces. */
    uint64_t history =
        shard_sums_first_count(machine->sums)->is_done ? machine->settings.history.id : 0;
    const struct shard_journal_span before = *span;
    /* An entry makes room for its own records. If the limit was lowered, TRIM deletes the rest. */
    uint64_t rows_max = (journal->records.size + ROW_SIZE - 1) / ROW_SIZE;
    if (journal->records.size > 0)
        stream_append(run, base_builder_bytes(&journal->records));
    base_builder_clear(&journal->records);
    if (span->history != history)
        history_change(run, history);
    if (history != 0)
        stream_drop(run, first_within(span, machine->settings.history.journal_size_max), rows_max);
    if (!journal->is_trimmed && memcmp(&before, span, sizeof(before)) == 0)
        return;
    uint8_t key[SHARD_KEY_STATE_SIZE];
    uint8_t *head = open_row(machine) - SHARD_JOURNAL_SPAN_SIZE;
    shard_run_replace(run, shard_journal_head_key(key, machine->config.group),
                      base_bytes_of(head, shard_journal_head_write(head, span)),
                      &journal->head_sum);
    journal->is_trimmed = false;
}

/* ---- TRIM ---- */

const struct shard_journal_span *shard_machine_journal(const struct shard_machine *machine)
{
    return &machine->journal.span;
}

/* Returns the beginning of the row that has the position, or of the open row. */
static uint64_t row_start(const struct shard_journal_span *span, uint64_t position)
{
    return (position < span->end ? position : span->end) / ROW_SIZE * ROW_SIZE;
}

bool shard_journal_needs_trim(const struct shard_machine *machine, uint64_t position)
{
    const struct shard_journal_span *span = &machine->journal.span;
    return row_start(span, position > span->first ? position : span->first) >
           span->oldest_row * ROW_SIZE;
}

size_t shard_journal_trim_write(const struct shard_machine *machine, uint64_t position, uint8_t *at,
                                size_t capacity)
{
    const struct wire_op op = {
        .type = WIRE_OP_TRIM, .a = machine->journal.span.history, .b = position};
    return shard_internal_write(&op, at, capacity);
}

enum torc_status shard_journal_trim_run(struct shard_run *run, const struct wire_op *op)
{
    struct shard_journal *journal = &run->machine->journal;
    uint64_t position = op->a == journal->span.history ? row_start(&journal->span, op->b) : 0;
    journal->is_trimmed |= shard_journal_needs_trim(run->machine, position);
    stream_drop(run, position, SHARD_JOURNAL_TRIM_ROWS);
    return TORC_OK;
}
