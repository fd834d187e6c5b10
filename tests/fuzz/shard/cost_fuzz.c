/*
 * Looks for the costliest request: lets the input make runs of small operations on large values, of
 * the real sizes. They are one request, the part of a transaction, a read, or many requests of one
 * entry. Whatever they are, their work, their memory and their answers must stay within bounds that
 * follow from the limits. Each new record of cost is printed, and guides the fuzzer of clang.
 */
#include <stdio.h>

#include "lib/base/assert.h"
#include "shard/machine/format/pieces.h"
#include "tests/fuzz/input.h"
#include "tests/lib/machine_fixture.h"

enum {
    MIB = 1 << 20,
    /* The first keys have the largest values. Some are still whole, as from below feature level 8. */
    LARGE_KEYS = 16,
    WHOLE_KEYS = 9,
    KEYS = 4096,
    OPS_MAX = 8192,
    RUNS_MAX = 4,
    PATTERN_MAX = 4,
    /* The entry before its last request, and that request. Each reads the rows that it replaces again,
     * and a part of a transaction writes and reads its changes once more. */
    WORK_MAX = 2 * (2 * SHARD_WORK_MAX + WIRE_REQUEST_TOUCHED_MAX) + 4 * WIRE_REQUEST_PATCHED_MAX,
    /* Arrays double, and the counting allocator holds the old one beside the new one. */
    MEMORY_MAX = 8 * WIRE_REQUEST_PATCHED_MAX,
    RECORDS_MAX = 13 * MIB,
    ANSWERS_MAX = 2 * SHARD_WORK_MAX + RECORDS_MAX,
    COST_STEPS = 64,
};

enum shape { AS_REQUEST, AS_PART, AS_READ, AS_ENTRY, SHAPES };
enum cost { COST_WORK, COST_MEMORY, COST_ANSWERS, COST_RECORDS, COSTS };

/* libFuzzer keeps every input that sets another one of these. */
__attribute__((section("__libfuzzer_extra_counters"),
               used)) static uint8_t reached[COSTS][SHAPES][COST_STEPS + 1];

static struct fixture fixture;
static char names[KEYS][8];
static struct wire_op ops[OPS_MAX];

static void start(void)
{
    fixture_init_large(&fixture);
    for (unsigned i = 0; i < KEYS; i++)
        snprintf(names[i], sizeof(names[i]), "k%u", i);
    fixture_count_rows(&fixture);
    for (unsigned i = 0; i < LARGE_KEYS; i++) {
        fixture.level = i < WHOLE_KEYS ? WIRE_ENTRY_LEVEL_MIN : CLUSTER_LEVEL_PIECES;
        fixture_do_op(&fixture, op_set_range(names[i], FIXTURE_LARGE_SIZE - 1, "x"));
    }
    store_kv_flush(fixture.kv);
}

static struct wire_op op_take(struct input *input)
{
    uint64_t offset = (uint64_t)(FIXTURE_LARGE_SIZE - 1) >> take(input) % 24;
    const struct wire_op kinds[] = {
        op_get(""),
        op_stat(""),
        op_get_range("", 0, (int64_t)offset),
        op_bits(WIRE_OP_BIT_COUNT, "", 0, (int64_t)offset, 0),
        op_bits(WIRE_OP_BIT_POSITION, "", 0, -1, WIRE_OP_ONE),
        op_check("", WIRE_IF_PRESENT),
        op_set_bit("", 8 * offset, true),
        op_set_range("", offset, "y"),
        op_append("", "z"),
        op_expire("", WIRE_IF_ALWAYS, (int64_t)offset),
        op_persist(""),
        op_put("", "1"),
        op_delete(""),
        op_add("", 1),
        op_add_decimal("", "1e4000"),
    };
    uint8_t choice = take(input);
    struct wire_op op = kinds[choice % 16 % (sizeof(kinds) / sizeof(*kinds))];
    if (choice >= 128 && (op.type == WIRE_OP_PUT || op.type == WIRE_OP_DELETE ||
                          op.type == WIRE_OP_EXPIRE || op.type == WIRE_OP_PERSIST))
        op.flags = WIRE_OP_RETURN_OLD;
    return op;
}

/* Appends a run: a pattern of operations that is repeated, on each of some keys in turn. */
static size_t run_take(struct input *input, size_t count, bool only_reads)
{
    struct wire_op pattern[PATTERN_MAX];
    size_t rounds = (size_t)1 << take(input) % 13, first = take(input) % 16;
    size_t keys = take(input), length = 1 + take(input) % PATTERN_MAX;
    keys = keys < 128 ? 1 + keys % 16 : KEYS - first;
    for (size_t i = 0; i < length; i++)
        pattern[i] = op_take(input);
    for (size_t i = 0; i < rounds * length && count < OPS_MAX; i++) {
        ops[count] = pattern[i % length];
        ops[count].key = base_bytes_text(names[first + i / length % keys]);
        count += !only_reads || !wire_op_writes(ops[count].type);
    }
    return count;
}

static void cost_note(enum cost cost, enum shape shape, uint64_t bytes, uint64_t bytes_max)
{
    static const char *const words[] = {"work", "memory", "answers", "records"};
    static uint64_t most[COSTS];
    if (bytes > most[cost] + MIB)
        printf("%s: %llu of %llu MiB, in shape %d\n", words[cost], (unsigned long long)bytes / MIB,
               (unsigned long long)bytes_max / MIB, (int)shape);
    most[cost] = bytes > most[cost] ? bytes : most[cost];
    TORC_ASSERT(bytes <= bytes_max);
    reached[cost][shape][bytes * COST_STEPS / bytes_max] = 1;
}

static void run(enum shape shape, size_t count, size_t request_ops)
{
    const struct txn_attempt attempt = {FIXTURE_GROUP + 1, {3, 1, 1}, 1};
    struct wire_answer answer;
    if (shape == AS_READ) {
        TORC_ASSERT(fixture_read(&fixture, ops, count, &answer) == TORC_OK);
        return;
    }
    if (shape == AS_PART)
        fixture_prepare(&fixture, &attempt, ops, count);
    for (size_t at = 0; at < count && shape != AS_PART; at += request_ops)
        fixture_request(&fixture, ops + at, count - at < request_ops ? count - at : request_ops);
    fixture_apply(&fixture);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct input input = {data, size};
    struct shard_outcome outcome;
    if (fixture.machine == NULL)
        start();
    enum shape shape = take(&input) % SHAPES;
    size_t count = 0, answers = 0, request_ops = (size_t)1 << take(&input) % 8;
    for (int i = 0; i < RUNS_MAX && input.size > 0; i++)
        count = run_take(&input, count, shape == AS_READ);
    if (count == 0)
        return 0;
    /* Each input begins with the same state, and with a batch that has no memory yet. */
    fixture_crash(&fixture, 0 /* batches */);
    store_batch_free(fixture.batch);
    fixture.batch = store_batch_new(fixture.allocator);
    (void)shard_machine_take_work(fixture.machine);
    counting_peak_reset(&fixture.counting);
    size_t before = fixture.counting.bytes;
    run(shape, count, shape == AS_ENTRY ? request_ops : count);
    for (size_t cursor = 0; shard_outcomes_next(fixture.outcomes, &cursor, &outcome);)
        answers += outcome.answer.size;
    cost_note(COST_WORK, shape, shard_machine_take_work(fixture.machine), WORK_MAX);
    cost_note(COST_MEMORY, shape, fixture.counting.bytes_peak - before, MEMORY_MAX);
    cost_note(COST_ANSWERS, shape, answers, ANSWERS_MAX);
    cost_note(COST_RECORDS, shape, fixture_info(&fixture).records_bytes, RECORDS_MAX);
    return 0;
}
