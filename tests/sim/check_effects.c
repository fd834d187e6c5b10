/*
 * Checks what requests do to the state (S17): each request that writes is executed in one slot of
 * one group, entries of deposed leaders have no effect, and each counter is exactly the sum of the
 * executed additions.
 *
 * A client that retries would otherwise add twice. shard/machine/requests/request.c and
 * shard/machine/memory/records.c keep this rule. The checker reads the records of requests that each
 * applied slot left in the state.
 */
#include <stdlib.h>
#include <string.h>

#include "lib/base/assert.h"
#include "shard/move/entry.h"
#include "ring/token.h"
#include "shard/machine/format/keys.h"
#include "shard/machine/txn/txn.h"
#include "shard/txn/entry.h"
#include "tests/sim/checks.h"
#include "tests/sim/ledger.h"
#include "tests/sim/sim.h"

/* shard/machine/memory/records.h has the layout of these rows. */
enum { BLOCK_HEAD_SIZE = 8, RECORD_HEAD_SIZE = 40 };

static const struct wire_limits no_limits = {UINT32_MAX, UINT32_MAX, UINT32_MAX};

static uint64_t hash_of(struct wire_client_id client, uint64_t number)
{
    uint64_t hash =
        (client.high * UINT64_C(0x9E3779B97F4A7C15) ^ client.low) * UINT64_C(0xBF58476D1CE4E5B9) ^
        number;
    hash *= UINT64_C(0x94D049BB133111EB);
    return hash ^ hash >> 31;
}

static void rehash(struct ledger_effects *effects, const struct base_allocator *allocator)
{
    size_t size = effects->table_size == 0 ? 1024 : effects->table_size * 2;
    base_free(allocator, effects->table, effects->table_size * sizeof(*effects->table));
    effects->table = base_alloc_zero(allocator, size * sizeof(*effects->table));
    effects->table_size = size;
    for (uint32_t i = 0; i < effects->count; i++) {
        const struct ledger_effect *effect = &effects->list[i];
        size_t at = hash_of(effect->client, effect->number) & (size - 1);
        while (effects->table[at] != 0)
            at = (at + 1) & (size - 1);
        effects->table[at] = i + 1;
    }
}

/* Returns the effect of a request, and adds it if it is new. The pointer is valid until the next
 * call. */
static struct ledger_effect *effect_of(struct sim *sim, struct wire_client_id client,
                                       uint64_t number)
{
    struct ledger_effects *effects = &sim->ledger->effects;
    if (2 * effects->count >= effects->table_size)
        rehash(effects, sim->allocator);
    size_t at = hash_of(client, number) & (effects->table_size - 1);
    for (; effects->table[at] != 0; at = (at + 1) & (effects->table_size - 1)) {
        struct ledger_effect *found = &effects->list[effects->table[at] - 1];
        if (found->client.high == client.high && found->client.low == client.low &&
            found->number == number)
            return found;
    }
    effects->list = base_array_reserve(sim->allocator, effects->list, &effects->capacity,
                                       effects->count + 1, sizeof(*effects->list));
    effects->list[effects->count] = (struct ledger_effect){.client = client, .number = number};
    effects->table[at] = (uint32_t)++effects->count;
    return &effects->list[effects->count - 1];
}

/* ---- Proposed entries ---- */

static uint64_t bit_of(const struct sim *sim, const struct sim_key *key)
{
    size_t number = (size_t)(key - sim->keys);
    TORC_ASSERT(number < 64);
    return UINT64_C(1) << number;
}

/* Returns the counter with this name, or NULL. */
static const struct sim_key *counter_of(const struct sim *sim, struct base_bytes name)
{
    for (uint32_t i = 0; i < sim->key_count; i++) {
        const struct sim_key *key = &sim->keys[i];
        if (key->kind == SIM_KEY_COUNTER && base_bytes_equal(base_bytes_text(key->name), name))
            return key;
    }
    return NULL;
}

static void note_internal(struct sim *sim, uint32_t group, const struct wire_request *request,
                          struct ledger_proposal *proposal)
{
    struct wire_op op;
    struct move_entry entry;
    for (size_t cursor = 0; wire_op_next(request, &cursor, &op);) {
        if (op.type == WIRE_OP_STAGE_STEP)
            stages_note_step(sim, group, &op);
        if (op.type != WIRE_OP_MOVE)
            continue;
        if (move_entry_read(op.value, &entry) != TORC_OK)
            sim_fail(sim, "codec", "an entry about a vnode is proposed that does not decode");
        proposal->moves = true;
        proposal->takes_records |= entry.kind == MOVE_ENTRY_FINAL;
    }
}

/* Notes what a request, or one group's part of it, adds to counters. All operations on one key are in the same part. A
 * router that runs a batch itself writes the sum instead, which hides what was added. It runs all writes that have events. */
static void note_additions(struct sim *sim, const struct wire_request *request,
                           struct wire_client_id client, uint64_t number)
{
    uint64_t seen = 0;
    struct wire_op op;
    for (size_t cursor = 0; wire_op_next(request, &cursor, &op);) {
        const struct sim_key *key = counter_of(sim, op.key);
        if (key != NULL && op.type == WIRE_OP_PUT &&
            (sim_keeps_strict_order(sim) || sim->options.has_events))
            sim->ledger->effects.unsure |= bit_of(sim, key);
        if (key == NULL || op.type != WIRE_OP_ADD)
            continue;
        struct ledger_effect *effect = effect_of(sim, client, number);
        if (effect->deltas == NULL)
            effect->deltas = base_alloc_zero(sim->allocator, sim->key_count * sizeof(int64_t));
        int64_t *delta = &effect->deltas[key - sim->keys];
        *delta = ((seen & bit_of(sim, key)) != 0 ? *delta : 0) + (int64_t)op.a;
        seen |= bit_of(sim, key);
        effect->counters |= seen;
    }
}

/* The proposal may execute the request, and then leaves its record. */
static void note_executor(struct sim *sim, struct wire_client_id client, uint64_t number,
                          uint64_t last_time, struct ledger_proposal *proposal)
{
    uint64_t counters = effect_of(sim, client, number)->counters;
    proposal->counters |= counters;
    if (counters != 0 && (proposal->last_time == 0 || last_time < proposal->last_time))
        proposal->last_time = last_time;
}

static void note_locks(struct sim *sim, const struct wire_request *part)
{
    struct wire_op op;
    for (size_t cursor = 0; wire_op_next(part, &cursor, &op);) {
        for (struct sim_key *key = sim->keys; key < sim->keys + sim->key_count; key++)
            key->was_prepared |= base_bytes_equal(base_bytes_text(key->name), op.key);
    }
}

static struct wire_client_id client_of(const struct txn_age *age)
{
    return (struct wire_client_id){age->client_high, age->client_low};
}

/* In three-phase commit, the coordinating group's DO_COMMIT leaves the record. That entry names only the attempt, so
 * the checker remembers from the PRECOMMIT which request the attempt has. */
static void note_three_phases(struct sim *sim, uint32_t group, const struct wire_op *op,
                              struct ledger_proposal *proposal)
{
    const struct ledger_effects *effects = &sim->ledger->effects;
    struct txn_entry_commit precommit;
    struct txn_attempt attempt;
    if (op->type == WIRE_OP_TXN_PRECOMMIT &&
        txn_entry_precommit_read(op->value, group, &precommit) == TORC_OK &&
        precommit.attempt.group == group) {
        struct ledger_effect *effect =
            effect_of(sim, client_of(&precommit.age), precommit.age.number);
        effect->attempt = precommit.attempt;
        effect->last_time = precommit.age.time;
    }
    if (op->type != WIRE_OP_TXN_DO_COMMIT ||
        txn_entry_forget_read(op->value, &attempt) != TORC_OK || attempt.group != group)
        return;
    for (size_t i = 0; i < effects->count; i++) {
        const struct ledger_effect effect = effects->list[i];
        if (txn_attempt_compare(&effect.attempt, &attempt) == 0)
            note_executor(sim, effect.client, effect.number, effect.last_time, proposal);
    }
}

static void note_request(struct sim *sim, uint32_t group, const struct wire_request *request,
                         struct ledger_proposal *proposal)
{
    struct txn_entry_prepare prepare;
    struct txn_entry_commit commit;
    struct wire_request part;
    struct wire_op op;
    rounds_note_proposed(sim, group, request);
    messages_note_proposed(sim, group, request);
    if (wire_request_is_of_round(request))
        return;
    if ((request->flags & WIRE_REQUEST_INTERNAL) == 0) {
        note_additions(sim, request, request->client, request->number);
        note_executor(sim, request->client, request->number, request->last_time, proposal);
        return;
    }
    for (size_t cursor = 0; wire_op_next(request, &cursor, &op);) {
        if (op.type == WIRE_OP_TXN_PREPARE &&
            txn_entry_prepare_read(op.value, &prepare) == TORC_OK &&
            wire_request_read(prepare.request, &no_limits, &part) == TORC_OK) {
            note_additions(sim, &part, client_of(&prepare.age), prepare.age.number);
            note_locks(sim, &part);
        }
        if ((op.type == WIRE_OP_TXN_COMMIT || op.type == WIRE_OP_TXN_DECIDE) &&
            txn_entry_commit_read(op.value, &commit) == TORC_OK)
            note_executor(sim, client_of(&commit.age), commit.age.number, commit.age.time,
                          proposal);
        note_three_phases(sim, group, &op, proposal);
    }
}

/* Counts a new entry that its leader has not held back for the entry before it. Chunks of moves never wait. */
static void count_overlap(struct sim *sim, const struct store_record *record, bool has_writes,
                          bool has_txn)
{
    if (sim->options.node.entries_max != 1 || !(has_writes || has_txn) ||
        !base_generation_equal(record->origin, record->generation) ||
        record->slot <= sim->ledger->groups[record->group].decided + 1)
        return;
    uint32_t last = ledger_slot(sim->ledger, record->group, record->slot - 1)->proposals;
    sim->coverage->entries_overlapping++;
    sim->coverage->overlapping_with_txn += has_txn;
    sim->coverage->overlapping_a_move +=
        has_writes && last != 0 && ledger_proposal(sim->ledger, last)->moves;
}

void check_effects_proposed(struct sim *sim, const struct store_record *record,
                            struct ledger_proposal *proposal)
{
    struct wire_entry entry;
    if (record->group == CLUSTER_PLACEMENT_GROUP || record->tag != CONSENSUS_VALUE)
        return;
    if (wire_entry_read(record->payload, &entry) != TORC_OK)
        sim_fail(sim, "codec", "group %u: an entry is proposed that does not decode",
                 record->group);
    struct base_bytes rest = entry.requests;
    bool has_writes = false, has_txn = false;
    for (uint32_t i = 0; i < entry.request_count; i++) {
        struct wire_request request;
        if (wire_request_read(rest, &no_limits, &request) != TORC_OK)
            sim_fail(sim, "codec", "group %u: a request is proposed that does not decode",
                     record->group);
        /* Requests that leaders make themselves have no size limits. */
        if ((request.flags & WIRE_REQUEST_INTERNAL) == 0 &&
            wire_request_read(rest, &sim->map.limits, &request) != TORC_OK)
            sim_fail(sim, "codec", "group %u: a request beyond the limits is proposed",
                     record->group);
        rest = base_bytes_of(rest.data + request.encoded.size, rest.size - request.encoded.size);
        note_request(sim, record->group, &request, proposal);
        if ((request.flags & WIRE_REQUEST_INTERNAL) != 0)
            note_internal(sim, record->group, &request, proposal);
        has_writes |= (request.flags & WIRE_REQUEST_INTERNAL) == 0;
        has_txn |= shard_op_is_txn(request.ops.data[0]);
    }
    count_overlap(sim, record, has_writes, has_txn);
}

/* ---- Applied entries ---- */

/* Notes that a request was executed. `taken`: the slot also brought request records with a vnode,
 * so this record may describe an execution in another group. */
static void note_execution(struct sim *sim, uint32_t group, uint64_t slot, const uint8_t *record,
                           bool taken)
{
    struct wire_client_id client = {.high = base_get_le64(record),
                                    .low = base_get_le64(record + 8)};
    uint64_t number = base_get_le64(record + 16);
    struct base_bytes bytes = base_bytes_of(record + RECORD_HEAD_SIZE, base_get_le32(record + 36));
    if ((number & client.high & WIRE_ROUND_BIT) !=
        0) { /* Each group of a round has such a record. */
        rounds_check_record(sim, group, client, number, bytes);
        return;
    }
    struct ledger_effect *effect = effect_of(sim, client, number);
    if (effect->slot != 0 && taken) {
        sim->coverage->records_moved++;
        return;
    }
    if (effect->slot != 0)
        sim_fail(sim, "effects",
                 "S17: request %llu of %llu.%llu is executed in slot %llu of group %u and in slot "
                 "%llu of group %u",
                 (unsigned long long)effect->number, (unsigned long long)client.high,
                 (unsigned long long)client.low, (unsigned long long)effect->slot, effect->group,
                 (unsigned long long)slot, group);
    effect->group = group;
    effect->slot = slot;
    struct wire_answer answer;
    if (wire_answer_read(bytes, &answer) == TORC_OK && answer.status != WIRE_DONE)
        effect->is_refused = true;
    sim->coverage->requests_executed++;
}

/* Reads the records that a slot left. */
static void read_block(struct sim *sim, uint32_t group, uint64_t slot, struct base_bytes block,
                       bool taken)
{
    size_t at = BLOCK_HEAD_SIZE;
    uint32_t count = block.size < BLOCK_HEAD_SIZE ? 0 : base_get_le32(block.data + 4);
    for (uint32_t i = 0; i < count && block.size - at >= RECORD_HEAD_SIZE; i++) {
        note_execution(sim, group, slot, block.data + at, taken);
        at += RECORD_HEAD_SIZE + base_get_le32(block.data + at + 36);
    }
    if (at != block.size)
        sim_fail(sim, "codec", "group %u: the records of slot %llu do not decode", group,
                 (unsigned long long)slot);
}

/* An entry whose first generation is lower than the newest barrier before it has no effect: its
 * leader had been deposed. */
static bool has_effect(struct ledger_group *group, const struct ledger_proposal *proposal)
{
    int order = base_generation_compare(proposal->origin, group->barrier);
    if (proposal->kind == CONSENSUS_BARRIER && order > 0)
        group->barrier = proposal->origin;
    return proposal->kind == CONSENSUS_VALUE && order >= 0;
}

void check_effects_applied(struct sim *sim, const struct sim_host *host, uint32_t group,
                           uint64_t slot, uint32_t proposal, uint64_t clock)
{
    struct ledger_group *in = &sim->ledger->groups[group];
    if (slot != in->effects + 1)
        return; /* Another replica applied this slot first. check_state.c compares the two. */
    in->effects = slot;
    const struct ledger_proposal *applied = ledger_proposal(sim->ledger, proposal);
    bool effective = has_effect(in, applied);
    if (group == CLUSTER_PLACEMENT_GROUP)
        return;
    if (applied->moves)
        in->moved = slot;
    if (sim->recovery.forced != 0)
        return; /* A request may run again after its first execution was undone. */
    uint8_t key[SHARD_KEY_RECORDS_SIZE];
    struct store_value value;
    shard_key_records_write(key, group, slot);
    /* During a start the caches are not there yet. */
    struct store_kv *state = host->gather != NULL ? host->gather : host->kv;
    if (store_kv_get(state, NULL, base_bytes_of(key, sizeof(key)), &value) != TORC_OK) {
        /* The replica has also applied later slots. Once the last times of the executed requests
         * have passed, these remove the records. */
        if (effective && applied->last_time < clock)
            sim->ledger->effects.unsure |= applied->counters;
        return;
    }
    if (!effective)
        sim_fail(sim, "effects",
                 "S17: group %u: slot %llu has an effect, and its leader had been deposed", group,
                 (unsigned long long)slot);
    read_block(sim, group, slot, value.bytes, applied->takes_records);
    store_value_release(&value);
}

uint64_t check_effects_slot(struct sim *sim, struct wire_client_id client, uint64_t number,
                            uint32_t *ret_group)
{
    const struct ledger_effect *effect = effect_of(sim, client, number);
    *ret_group = effect->group;
    return effect->slot;
}

/* ---- At rest ---- */

static int64_t executed_sum(const struct ledger_effects *effects, size_t key)
{
    int64_t sum = 0;
    for (size_t i = 0; i < effects->count; i++) {
        const struct ledger_effect *effect = &effects->list[i];
        if (effect->deltas != NULL && effect->slot != 0 && !effect->is_refused)
            sum += effect->deltas[key];
    }
    return sum;
}

/* Returns the counter's value in the state of its group's leader. A client's last read may be
 * older: requests whose clients had given up can still be executed after it. */
static int64_t stored_value(const struct sim *sim, const struct sim_key *key)
{
    struct base_bytes name = base_bytes_text(key->name);
    uint64_t token = ring_token(name, sim->options.vnode_bits);
    uint32_t group = check_moves_owner(sim, name);
    uint8_t at[SHARD_KEY_DATA_SIZE + SIM_KEY_SIZE_MAX];
    shard_key_data_write(at, group, token, name);
    const struct sim_host *leader = &sim->hosts[sim->leaders[group] - 1];
    struct base_bytes state_key = base_bytes_of(at, SHARD_KEY_DATA_SIZE + name.size);
    struct store_value row, value;
    struct shard_data data;
    if (store_kv_get(leader->gather, NULL, state_key, &row) != TORC_OK)
        return 0;
    char text[32] = "";
    check_row_read(sim, leader, state_key, row.bytes, &data, &value);
    if (value.bytes.size >= sizeof(text))
        sim_fail(sim, "effects", "the row of counter %s does not decode", key->name);
    memcpy(text, value.bytes.data, value.bytes.size);
    store_value_release(&value);
    store_value_release(&row);
    return strtoll(text, NULL, 10);
}

void check_effects(struct sim *sim)
{
    const struct ledger_effects *effects = &sim->ledger->effects;
    for (uint32_t k = 0; k < sim->key_count; k++) {
        const struct sim_key *key = &sim->keys[k];
        if (key->kind != SIM_KEY_COUNTER)
            continue;
        if ((effects->unsure & bit_of(sim, key)) != 0 || sim->recovery.forced != 0) {
            sim->coverage->effects_unsure++;
            continue;
        }
        sim->coverage->effects_summed++;
        int64_t stored = stored_value(sim, key),
                sum = executed_sum(effects, k) + rounds_added(sim, k);
        if (stored != sum)
            sim_fail(sim, "effects", "S17: counter %s is %lld, and %lld was added to it", key->name,
                     (long long)stored, (long long)sum);
    }
}
