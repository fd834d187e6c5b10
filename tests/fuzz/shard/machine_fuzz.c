/*
 * Applies log entries that any leader could have written: operations with any arguments on a few
 * keys, steps of transactions, of rounds, of stages, and of vnodes that move. The machine must apply or
 * refuse an entry as a whole. Its invariants must hold afterwards, also when it is opened again.
 */
#include <stdint.h>

#include "lib/base/assert.h"
#include "lib/base/hlc.h"
#include "lib/base/version.h"
#include "ring/token.h"
#include "shard/machine/locks/stages.h"
#include "shard/machine/vnodes/recover.h"
#include "tests/fuzz/input.h"
#include "tests/lib/machine_fixture.h"
#include "tests/lib/round_steps.h"
#include "shard/txn/entry.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

enum {
    ENTRIES_MAX = 30,
    OPS_MAX = 3,
    REQUEST_SIZE_MAX = 4096,
    VALUE_SIZE_MAX = 100,
    OTHER_GROUP = 9,
};

static const char *const keys[] = {"a", "b", "c", "another"};

/* Prefers numbers at which arithmetic may overflow. */
static uint64_t take_argument(struct input *input)
{
    static const uint64_t edges[] = {0,         1, 7, 8, 100, INT64_MAX, 1 + (uint64_t)INT64_MAX,
                                     UINT64_MAX};
    uint8_t choice = take(input);
    return choice % 16 < 8    ? edges[choice % 8]
           : choice % 16 < 12 ? take_near(input, edges[choice / 16 % 8])
                              : take_many(input, 1 + choice / 16 % 8);
}

static struct wire_op take_op(struct input *input)
{
    static const char *const values[] = {"", "1", "-1", "0.1", "9223372036854775807", "1e400"};
    uint8_t what = take(input), how = take(input);
    struct wire_op op = {.type = (enum wire_op_type)(1 + what % WIRE_OP_ADD_DECIMAL),
                         .condition = (enum wire_condition)(how % 8 == 0 ? how / 8 % 10 : 0),
                         .expiry_mode = (enum wire_expiry_mode)(how % 8 == 1 ? how / 8 % 4 : 0),
                         .flags = how % 8 == 2 ? how / 8 : 0,
                         .key = base_bytes_text(keys[take(input) % 4]),
                         .a = take_argument(input),
                         .b = take_argument(input)};
    uint8_t value = take(input);
    op.value =
        value % 8 < 6 ? base_bytes_text(values[value % 8]) : take_bytes(input, VALUE_SIZE_MAX);
    if (op.type >= WIRE_OP_SCAN && op.type <= WIRE_OP_SETTINGS)
        op.key.size = 0;
    return op;
}

static bool is_valid(const struct wire_op *op)
{
    static const struct wire_limits limits = {UINT32_MAX, UINT32_MAX, UINT32_MAX};
    uint8_t bytes[REQUEST_SIZE_MAX];
    struct wire_request request;
    size_t size = wire_request_begin(bytes, sizeof(bytes), (struct wire_client_id){1, 1}, 1, 1, 0);
    size += wire_op_write(bytes + size, sizeof(bytes) - size, op);
    wire_request_end(bytes, size, 1);
    return wire_request_read(base_bytes_of(bytes, size), &limits, &request) == TORC_OK;
}

/* Clears fields that this type of operation must not have, so that most operations are valid. */
static struct wire_op repair(struct wire_op op)
{
    if (op.type == WIRE_OP_EXPIRE && op.expiry_mode < WIRE_EXPIRY_RELATIVE)
        op.expiry_mode = WIRE_EXPIRY_RELATIVE;
    if (op.type == WIRE_OP_CHECK && op.condition == WIRE_IF_ALWAYS)
        op.condition = WIRE_IF_PRESENT;
    for (int i = 0; i < 7 && !is_valid(&op); i++) {
        struct wire_op less = op;
        less.flags = i >= 1 ? 0 : op.flags;
        less.condition = i >= 2 && op.type != WIRE_OP_CHECK ? WIRE_IF_ALWAYS : op.condition;
        less.expiry_mode = i >= 3 && op.type != WIRE_OP_EXPIRE ? WIRE_EXPIRY_NONE : op.expiry_mode;
        less.value.size = i >= 4 ? 0 : op.value.size;
        less.a = i >= 5 ? 0 : op.a;
        less.b = i >= 6 ? 0 : op.b;
        if (is_valid(&less))
            return less;
    }
    return op;
}

/* Makes a client's request, or (`whose` 0) an internal one that only leaders make. */
static size_t take_request(struct input *input, struct fixture *fixture, uint8_t *at, uint8_t whose)
{
    struct wire_client_id client = {whose % 2, whose % 3};
    uint64_t last_time = take_near(input, fixture->stamp + base_hlc_from_ms(1000));
    size_t size =
        wire_request_begin(at, REQUEST_SIZE_MAX, client, whose == 0 ? 0 : take(input) % 16,
                           whose == 0 ? 0 : last_time, whose == 0 ? WIRE_REQUEST_INTERNAL : 0);
    uint16_t count = 1 + take(input) % OPS_MAX;
    for (uint16_t i = 0; i < count; i++) {
        struct wire_op op = take_op(input);
        if (whose != 0 && take(input) % 16 != 0)
            op = repair(op);
        size += wire_op_write(at + size, REQUEST_SIZE_MAX - size, &op);
    }
    wire_request_end(at, size, count);
    return size;
}

/* ---- Transactions ---- */

static struct txn_attempt take_attempt(struct input *input)
{
    uint8_t which = take(input);
    return (struct txn_attempt){.group = which % 2 == 0 ? OTHER_GROUP : FIXTURE_GROUP,
                                .generation = {1 + which / 2 % 2, 1, 1},
                                .counter = 1 + which / 4 % 4};
}

static struct txn_age take_age(struct input *input, const struct fixture *fixture)
{
    return (struct txn_age){.time = take_near(input, fixture->stamp + base_hlc_from_ms(1000)),
                            .client_high = 1,
                            .client_low = 1,
                            .number = take(input) % 8};
}

static struct base_bytes take_answer(struct input *input, uint8_t *at, uint64_t number)
{
    size_t size = wire_answer_begin(at, 256, (enum wire_answer_status)(1 + take(input) % 2), number,
                                    1, take(input) % 4);
    wire_answer_end(at, size, 0);
    return base_bytes_of(at, size);
}

static size_t take_transaction(struct input *input, struct fixture *fixture, uint8_t *at)
{
    uint8_t *value = at + SHARD_TXN_VALUE_AT, inner[REQUEST_SIZE_MAX];
    uint8_t groups[8];
    struct txn_attempt attempt = take_attempt(input), mark = take_attempt(input);
    struct txn_age age = take_age(input, fixture);
    size_t size = 0;
    uint8_t which = take(input);
    enum wire_op_type type = (enum wire_op_type)(which < 180 ? WIRE_OP_TXN_PREPARE + which % 5
                                                             : WIRE_OP_TXN_PRECOMMIT + which % 2);
    mark.group = attempt.group;
    if (type == WIRE_OP_TXN_PREPARE) {
        struct txn_entry_prepare entry = {.attempt = attempt, .mark = mark, .age = age};
        entry.request =
            base_bytes_of(inner, take_request(input, fixture, inner, 1 + take(input) % 8));
        size = txn_entry_prepare_write(&entry, value);
    } else if (type == WIRE_OP_TXN_END) {
        struct txn_entry_end entry = {attempt, mark,
                                      take(input) % 2 == 0 ? TXN_COMMITTED : TXN_ABORTED};
        txn_entry_end_write(&entry, value);
        size = TXN_ENTRY_END_SIZE;
    } else if (type == WIRE_OP_TXN_COMMIT || type == WIRE_OP_TXN_PRECOMMIT) {
        base_put_le32(groups, FIXTURE_GROUP);
        base_put_le32(groups + 4, OTHER_GROUP);
        struct txn_entry_commit entry = {.attempt = attempt,
                                         .age = age,
                                         .vnode = take(input) % 17,
                                         .groups = base_bytes_of(groups, sizeof(groups)),
                                         .answer = take_answer(input, inner, age.number)};
        if (type == WIRE_OP_TXN_PRECOMMIT && attempt.group != FIXTURE_GROUP && which % 16 != 0)
            entry.answer.size = 0;
        size = txn_entry_commit_write(&entry, value);
    } else if (type == WIRE_OP_TXN_REFUSE) {
        struct txn_entry_refuse entry = {age, take(input) % 17,
                                         take_answer(input, inner, age.number)};
        size = txn_entry_refuse_write(&entry, value);
    } else {
        txn_attempt_write(value, &attempt);
        size = TXN_ATTEMPT_SIZE;
    }
    return shard_txn_op_write(type, size, at, 2 * REQUEST_SIZE_MAX);
}

/* ---- Rounds ---- */

/* Appends up to three places of the rounds 1 to 4, with any cuts. */
static void take_list(struct input *input, struct base_builder *list)
{
    for (uint8_t left = take(input) % 4; left > 0; left--) {
        uint8_t which = take(input);
        const uint8_t cut[WIRE_ROUND_CUT_SIZE] = {which / 4 % 4, 0, which / 16 % 4, 0};
        wire_round_place_write(
            list, &(struct wire_round_place){wire_round_id_of(fixture_client(), 1 + which % 4U),
                                             base_bytes_of(cut, which >= 128 ? sizeof(cut) : 0)});
    }
}

/* Makes a step of a router, or one of a leader whose router is late. */
static void take_round(struct input *input, struct fixture *fixture)
{
    uint8_t which = take(input), how = take(input) % 8;
    const struct round_name round = {which % 8 < 4 ? FIXTURE_GROUP : OTHER_GROUP, 1 + which % 4U,
                                     take_near(input, fixture->stamp + base_hlc_from_ms(1000))};
    const struct txn_attempt attempt =
        shard_attempt_of_round(round.orderer, wire_round_id_of(fixture_client(), round.number));
    struct base_builder bytes = base_builder_empty(fixture->allocator);
    struct round_step step = {.count = 0};
    struct wire_op ops[OPS_MAX];
    uint16_t count = which / 8 % (OPS_MAX + 1);
    fixture->level = TORC_LEVEL_MAX;
    if (how < 3) {
        for (uint16_t i = 0; i < count; i++)
            ops[i] = repair(take_op(input));
        step = round_step_prepare(round, FIXTURE_GROUP, ops, count);
    } else if (how == 3) {
        step = round_step_decide(
            round, (struct round_choice){{FIXTURE_GROUP}, 0, count, {take(input) % 5U}});
    } else if (how < 6) {
        take_list(input, &bytes);
        step = round_step_commit(round, FIXTURE_GROUP, base_builder_bytes(&bytes));
    } else if (how == 6) {
        base_builder_grow(&bytes, SHARD_TXN_VALUE_AT + TXN_ATTEMPT_SIZE);
        txn_attempt_write(bytes.data + SHARD_TXN_VALUE_AT, &attempt);
        take_list(input, &bytes);
        (void)shard_txn_op_write(WIRE_OP_TXN_RUN_LISTED, bytes.size - SHARD_TXN_VALUE_AT,
                                 bytes.data, bytes.size);
    } else {
        (void)shard_place_denial_write(&attempt, round.deadline,
                                       base_builder_grow(&bytes, SHARD_PLACE_DENIAL_SIZE));
    }
    if (step.count > 0)
        fixture_request(fixture, step.ops, step.count);
    else
        fixture_request_encoded(fixture, base_builder_bytes(&bytes));
    base_builder_fini(&bytes);
}

/* ---- Long transactions ---- */

/* Makes a step, or a request on one of four stages. Two stages each belong to one transaction. */
static void take_stage(struct input *input, struct fixture *fixture)
{
    uint8_t key[BASE_KEY_STAGE_SIZE], step[256], which = take(input), how = take(input) % 8;
    const struct base_stage_id id = {which % 2, 0};
    struct wire_op ops[2] = {{.type = (enum wire_op_type)(WIRE_OP_STAGE + how % 4),
                              .key = base_key_stage_write(key, (uint64_t)(which / 2) << 63, id)}};
    if (ops[0].type == WIRE_OP_STAGE || ops[0].type == WIRE_OP_STAGE_COMMIT)
        ops[0].a = which / 4 % 4;
    if (ops[0].type == WIRE_OP_STAGE) {
        ops[1] = how == 0 ? repair(take_op(input)) : op_put_for(keys[which / 16 % 4], "part", 100);
        fixture_request(fixture, ops, 2);
    } else if (how < 4) {
        fixture_request(fixture, ops, 1);
    } else if (ops[0].type == WIRE_OP_STAGE_COMMIT) {
        struct txn_attempt attempt = take_attempt(input);
        fixture_prepare(fixture, &attempt, ops, 1);
    } else {
        size_t size = shard_stage_step_write(how == 5 ? 0 : fixture->stamp, step, sizeof(step));
        fixture_request_encoded(fixture, base_bytes_of(step, size));
    }
}

/* ---- Vnodes that move ---- */

static struct move_copy take_copy(struct input *input)
{
    uint8_t which = take(input);
    return (struct move_copy){.order = 2 * (1 + (uint64_t)which % 4),
                              .epoch = 1 + (uint64_t)which / 4 % 4,
                              .generation = {1 + (uint64_t)which / 16 % 2, 1, 1},
                              .number = 1 + (uint64_t)which / 32 % 2};
}

/* Makes an entry about the vnode of one of the keys. Its row usually has that key. */
static void take_move(struct input *input, struct fixture *fixture)
{
    uint8_t rows[256], how = take(input);
    struct base_bytes key = base_bytes_text(keys[how / 8 % 4]);
    struct move_entry entry = {
        .kind = (enum move_entry_kind)(MOVE_ENTRY_CHUNK + how % 8),
        .vnode = ring_vnode(ring_token(key, FIXTURE_VNODE_BITS), FIXTURE_VNODE_BITS),
        .sender = {1 + (uint64_t)how / 32 % 2, 1, 1},
        .number = take(input) % 4,
        .to = OTHER_GROUP,
        .clock = fixture->stamp + take(input),
    };
    if (entry.kind != MOVE_ENTRY_DELETE)
        entry.copy = take_copy(input);
    struct move_row row = {.key = key};
    if (entry.kind == MOVE_ENTRY_CHUNK || entry.kind == MOVE_ENTRY_FINAL) {
        row.version = take(input);
        row.present = row.version > 0;
        row.expiry_ms = row.present ? take(input) : 0;
        row.value = base_bytes_text(row.present ? "moved" : "");
    }
    if (how / 64 != 3 && (entry.kind <= MOVE_ENTRY_FINAL || entry.kind == MOVE_ENTRY_SEAL)) {
        move_row_write(&row, rows);
        entry.rows = base_bytes_of(rows, move_row_size(&row));
    }
    fixture_move(fixture, &entry);
}

/* Makes a RECOVER. Its shares and its table are usually valid. */
static void take_recover(struct input *input, struct fixture *fixture)
{
    uint8_t shares[1 << FIXTURE_VNODE_BITS], table[16] = {0}, how = take(input);
    struct base_builder request = base_builder_empty(fixture->allocator);
    for (size_t i = 0; i < sizeof(shares); i++)
        shares[i] = (uint8_t)take_near(input, take(input) % 3);
    table[0] = take(input) % 4;
    table[how % sizeof(table)] = take(input) % 2;
    const struct shard_settlement settlement = {
        .number = 1 + how % 4U,
        .ended = take(input) % 3,
        .clock = fixture->stamp + take(input),
        .shares = base_bytes_of(shares, take_near(input, sizeof(shares)) % (sizeof(shares) + 1)),
        .table = base_bytes_of(table, how / 64 == 0 ? 0 : 7 + (size_t)how / 64)};
    shard_recover_write(&settlement, &request);
    fixture_request_encoded(fixture, base_builder_bytes(&request));
    base_builder_fini(&request);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static uint8_t request[2 * REQUEST_SIZE_MAX];
    struct input input = {data, size};
    struct fixture fixture;
    fixture_init(&fixture);
    for (int i = 0; i < ENTRIES_MAX && input.size > 0; i++) {
        uint8_t what = take(&input);
        if (what == 251) {
            take_recover(&input, &fixture);
        } else if (what % 2 == 1 && what / 16 == 11) {
            take_round(&input, &fixture);
        } else if (what % 2 == 1 && what / 16 == 8) {
            take_stage(&input, &fixture);
        } else if (what % 2 == 1 && what / 16 > 11) {
            take_move(&input, &fixture);
        } else {
            size_t used = what % 2 == 0 ? take_transaction(&input, &fixture, request)
                                        : take_request(&input, &fixture, request, what / 16);
            fixture_request_encoded(&fixture, base_bytes_of(request, used));
        }
        if (what / 2 % 4 == 0)
            fixture_sleep(&fixture, take(&input) * 20);
        enum torc_status status = fixture_apply_bytes(&fixture, fixture_entry(&fixture));
        TORC_ASSERT(status == TORC_OK || status == TORC_MALFORMED || status == TORC_DAMAGED);
        if (status == TORC_DAMAGED)
            /* For example, an entry commits a transaction that was never prepared. The group then
             * stops. */
            break;
        fixture_write(&fixture);
        shard_machine_check(fixture.machine);
        if (what / 8 % 16 == 1)
            fixture_reopen(&fixture);
    }
    fixture_fini(&fixture);
    return 0;
}
