/* The planted bugs of shard/ that need code of their own. lib/base/mutant.h says what each does. */
#include "lib/base/deadline.h"
#include "lib/base/key.h"
#include "lib/base/mutant.h"
#include "lib/collection/commands/call.h"
#include "shard/group/turn.h"
#include "shard/leader/clock.h"
#include "shard/leader/expiries.h"
#include "shard/leader/reservations.h"
#include "shard/leader/service_int.h"
#include "shard/machine/memory/drafts.h"
#include "shard/machine/requests/requests_int.h"
#include "shard/machine/machine.h"
#include "shard/machine/rows/changes.h"
#include "shard/machine/rows/pages.h"
#include "shard/machine/rows/split_rows.h"
#include "shard/machine/memory/records.h"
#include "shard/machine/locks/stages_int.h"
#include "shard/machine/vnodes/vnodes.h"
#include "tests/sim/planted/wrap.h"

/* ---- The leader ---- */

WRAP(shard_expiries_applying);
void wrapped_shard_expiries_applying(struct shard_expiries *expiries,
                                     const struct shard_apply *apply)
{
    real_shard_expiries_applying(expiries, apply);
    if (TORC_MUTANT(EXPIRY_LEFT_TO_SUCCESSOR) && !expiries->leads)
        shard_machine_note_expiries(expiries->machine, NULL);
}

/* The leader's gate alone keeps the rate up, so the bug of the routers' windows opens the gate too. */
WRAP(service_gate_takes);
bool wrapped_service_gate_takes(struct shard_service *service, const struct wire_request *request,
                                uint64_t route, struct shard_turn *turn)
{
    return !TORC_MUTANT(OVERLOAD_NO_WINDOW) &&
           real_service_gate_takes(service, request, route, turn);
}

WRAP(shard_clocks_heard);
void wrapped_shard_clocks_heard(struct shard_clocks *clocks, uint32_t node, uint64_t wall_ms,
                                uint64_t now_ms)
{
    real_shard_clocks_heard(clocks, node, wall_ms, now_ms);
    if (TORC_MUTANT(FASTEST_CLOCK) && clocks->is_known)
        clocks->offset_ms = clocks->samples[clocks->count - 1].offset_ms;
}

WRAP(shard_replies_add);
void wrapped_shard_replies_add(struct shard_replies *replies,
                               const struct base_allocator *allocator, uint64_t route,
                               uint32_t group, struct base_bytes answer)
{
    if (TORC_MUTANT(OUTCOME_TO_WRONG_ROUTE))
        route ^= UINT64_C(1) << 32;
    real_shard_replies_add(replies, allocator, route, group, answer);
}

WRAP(shard_replies_add_status);
void wrapped_shard_replies_add_status(struct shard_replies *replies,
                                      const struct base_allocator *allocator, uint64_t route,
                                      uint32_t group, enum wire_answer_status status,
                                      uint64_t number, uint64_t clock, uint64_t detail)
{
    if (TORC_MUTANT(DEPOSED_SAYS_NOT_LEADER) && status == WIRE_NO_ANSWER)
        status = WIRE_NOT_LEADER;
    real_shard_replies_add_status(replies, allocator, route, group, status, number, clock, detail);
}

WRAP(shard_reservations_queued);
bool wrapped_shard_reservations_queued(struct shard_reservations *reservations,
                                       const struct wire_request *request, uint64_t now_ms)
{
    if (TORC_MUTANT(RESERVED_FOR_EVER))
        now_ms = BASE_NEVER / 2;
    return real_shard_reservations_queued(reservations, request, now_ms);
}

/* ---- Records of requests ---- */

WRAP(shard_records_add);
void wrapped_shard_records_add(struct shard_records *records, const struct shard_record *record)
{
    if (TORC_MUTANT(REFUSAL_UNRECORDED) &&
        (wire_answer_status_of(record->answer) != WIRE_DONE ||
         record->answer.data[WIRE_ANSWER_HEADER_SIZE] == WIRE_RESULT_NIL))
        return;
    real_shard_records_add(records, record);
}

WRAP(shard_records_find);
bool wrapped_shard_records_find(const struct shard_records *records, struct wire_client_id client,
                                uint64_t number, uint64_t clock, struct shard_record *ret_record)
{
    enum { ANSWER_NUMBER_AT = 8 };
    bool found = real_shard_records_find(records, client, number, clock, ret_record);
    if (!TORC_MUTANT(RECORD_BY_SESSION) ||
        (!found && !real_shard_records_find(records, client, number - 1, clock, ret_record)))
        return found;
    /* The router takes only an answer with the number of its request. */
    base_put_le64((uint8_t *)(uintptr_t)ret_record->answer.data + ANSWER_NUMBER_AT, number);
    return true;
}

/* ---- Rows and their expiry ---- */

WRAP(shard_expiry_clock);
uint64_t wrapped_shard_expiry_clock(const struct shard_run *run, struct base_bytes key,
                                    uint64_t clock)
{
    if (TORC_MUTANT(EXPIRED_SEEN) || (TORC_MUTANT(EXPIRED_SEEN_HERE) && run->batch != NULL))
        return 0;
    if (TORC_MUTANT(CLOCK_NOT_MOVED) && run->stamp > clock)
        clock = run->stamp;
    return real_shard_expiry_clock(run, key, clock);
}

static bool is_index_row;          /* The row that is being put. */
static struct shard_run *page_run; /* The run that is putting a page. */

WRAP(store_batch_put);
void wrapped_store_batch_put(struct store_batch *batch, struct base_bytes key,
                             struct base_bytes value)
{
    if (TORC_MUTANT(PREPARE_WRITES_PAGES) && page_run != NULL && batch == page_run->tentative)
        shard_split_put(page_run, key, value);
    else if (!TORC_MUTANT(INDEX_ROW_MISSING) || !is_index_row)
        real_store_batch_put(batch, key, value);
}

WRAP(shard_index_put);
void wrapped_shard_index_put(struct shard_run *run, uint64_t expiry_ms, uint64_t token,
                             struct base_bytes key)
{
    uint64_t clock = run->clock;
    if (TORC_MUTANT(INDEX_VERSION_WRONG))
        run->clock++;
    is_index_row = true;
    real_shard_index_put(run, expiry_ms, token, key);
    is_index_row = false;
    run->clock = clock;
}

WRAP(shard_draft_resize);
uint8_t *wrapped_shard_draft_resize(struct shard_drafts *drafts, struct shard_draft *draft,
                                    size_t size)
{
    if (TORC_MUTANT(DRAFT_ALWAYS_GROWS))
        (void)real_shard_draft_resize(drafts, draft, size + 100 * draft->capacity);
    return real_shard_draft_resize(drafts, draft, size);
}

/* ---- The rows of a vnode that moves ---- */

static bool is_in_vnode_scan; /* Other iterations must stay right. */

WRAP(shard_vnode_scan_try);
enum torc_status wrapped_shard_vnode_scan_try(struct shard_vnode_scan *scan,
                                              struct move_row *ret_row)
{
    is_in_vnode_scan = true;
    enum torc_status status = real_shard_vnode_scan_try(scan, ret_row);
    is_in_vnode_scan = false;
    return status;
}

WRAP(store_iterator_next);
enum torc_status wrapped_store_iterator_next(struct store_iterator *iterator,
                                             struct base_bytes *ret_key,
                                             struct base_bytes *ret_value)
{
    enum torc_status status = real_store_iterator_next(iterator, ret_key, ret_value);
    if (TORC_MUTANT(COPY_ITERATION_SKIPS) && is_in_vnode_scan && status == TORC_OK &&
        ret_key->data[ret_key->size - 1] % 3 == 0)
        status = real_store_iterator_next(iterator, ret_key, ret_value);
    return status;
}

/* ---- Collections ---- */

/* All replicas of a run share this count, so each gets another seed. */
WRAP(collection_call_run);
enum torc_status wrapped_collection_call_run(const struct collection_call *call,
                                             struct collection *collection,
                                             struct base_builder *reply)
{
    static uint64_t call_count;
    struct collection_call changed = *call;
    if (TORC_MUTANT(SEED_OF_REPLICA))
        changed.seed += call_count++;
    return real_collection_call_run(&changed, collection, reply);
}

WRAP(shard_vnode_written);
void wrapped_shard_vnode_written(const struct shard_machine *machine, uint64_t token,
                                 struct base_bytes key)
{
    if (!TORC_MUTANT(PAGE_NOT_REPORTED) || !base_key_is_page(key))
        real_shard_vnode_written(machine, token, key);
}

WRAP(shard_row_put);
void wrapped_shard_row_put(struct shard_run *run, uint64_t token, struct base_bytes key,
                           const struct shard_row *old, uint64_t expiry_ms, size_t value_size)
{
    page_run = base_key_is_page(key) ? run : NULL;
    real_shard_row_put(run, token, key, old, expiry_ms, value_size);
    page_run = NULL;
}

WRAP(shard_discard_note);
struct shard_discard wrapped_shard_discard_note(const struct shard_run *run, uint64_t token,
                                                const struct shard_row *row)
{
    struct shard_row noted = *row;
    if (TORC_MUTANT(EXPIRED_TREE_LEAKS) && !row->live)
        noted.head.size = 0;
    return real_shard_discard_note(run, token, &noted);
}

static bool
    is_arriving_head; /* The head that is being put is in a vnode that the group does not own yet. */

WRAP(collection_head_times);
struct collection_times wrapped_collection_head_times(struct base_bytes head)
{
    if (TORC_MUTANT(FIELD_NOT_INDEXED) && is_arriving_head)
        return (struct collection_times){0};
    return real_collection_head_times(head);
}

static bool is_in_commit;

WRAP(shard_prepared_finish);
enum torc_status wrapped_shard_prepared_finish(struct shard_run *run, struct base_bytes state_key,
                                               bool commits, struct shard_prepared *ret_prepared)
{
    is_in_commit = true;
    enum torc_status status = real_shard_prepared_finish(run, state_key, commits, ret_prepared);
    is_in_commit = false;
    return status;
}

WRAP(shard_row_put_head);
void wrapped_shard_row_put_head(struct shard_run *run, uint64_t token, struct base_bytes key,
                                const struct shard_row *old, uint64_t expiry_ms, size_t head_size)
{
    if (!TORC_MUTANT(COMMIT_MAKES_GARBAGE) || !is_in_commit) {
        uint64_t clock = run->clock;
        if (TORC_MUTANT(HEAD_KEEPS_VERSION) && old != NULL && old->live && old->head.size > 0)
            run->clock = old->version;
        is_arriving_head =
            !shard_vnode_owned(run->machine, ring_vnode(token, run->machine->config.vnode_bits));
        real_shard_row_put_head(run, token, key, old, expiry_ms, head_size);
        is_arriving_head = false;
        run->clock = clock;
        return;
    }
    struct shard_discard discard = shard_discard_note(run, token, old);
    real_shard_row_put_head(run, token, key, old, expiry_ms, head_size);
    shard_discard_end(run, &discard, true /* is_replaced */);
}

/* ---- Long transactions ---- */

static bool is_loading_stages;

WRAP(shard_stages_open);
enum torc_status wrapped_shard_stages_open(struct shard_machine *machine)
{
    is_loading_stages = true;
    enum torc_status status = real_shard_stages_open(machine);
    is_loading_stages = false;
    return status;
}

WRAP(txn_participant_stage);
void wrapped_txn_participant_stage(struct txn_participant *participant, struct txn_hold *hold,
                                   const struct txn_lock_want *wants, size_t count)
{
    if (TORC_MUTANT(STAGE_LOCKS_FORGOTTEN) && is_loading_stages)
        count = 0;
    /* The list is scratch memory of the caller. */
    for (size_t i = 0; TORC_MUTANT(STAGE_RELEASES_EARLY) && i < count; i++)
        ((struct txn_lock_want *)(uintptr_t)wants)[i].mode = TXN_LOCK_SHARED;
    real_txn_participant_stage(participant, hold, wants, count);
}

static bool is_cached; /* The entry that is being applied has fetched no row. */

WRAP(shard_machine_apply);
enum torc_status wrapped_shard_machine_apply(struct shard_machine *machine,
                                             const struct shard_apply *apply,
                                             struct store_batch *batch,
                                             struct shard_outcomes *outcomes)
{
    is_cached = apply->hold != NULL && apply->hold->count == 0;
    enum torc_status status = real_shard_machine_apply(machine, apply, batch, outcomes);
    is_cached = false;
    machine->state.clock += TORC_MUTANT(MISS_TAKES_TICK) && status == TORC_IO;
    return status;
}

WRAP(shard_run_get);
enum torc_status wrapped_shard_run_get(struct shard_run *run, struct base_bytes key,
                                       struct store_value *ret_value)
{
    uint64_t work = run->machine->work;
    struct store_batch *batch = run->batch;
    struct base_bytes written;
    if (TORC_MUTANT(DELETE_IN_BATCH_UNSEEN) && batch != NULL &&
        store_batch_find(batch, key, &written) == TORC_NOT_FOUND)
        run->batch = NULL;
    enum torc_status status = real_shard_run_get(run, key, ret_value);
    run->batch = batch;
    if (TORC_MUTANT(CACHED_ROWS_FREE) && is_cached)
        run->machine->work = work;
    return status;
}
