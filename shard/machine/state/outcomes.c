#include "shard/machine/state/state_int.h"

struct outcome {
    struct shard_outcome outcome; /* Its `answer` is not set, because `bytes` may move. */
    size_t at, size;              /* Place of the answer in `bytes`. */
};

struct shard_outcomes {
    const struct base_allocator *allocator;
    struct outcome *items;
    size_t count, capacity;
    struct base_builder bytes; /* All answers. */
    size_t size;               /* Used part of `bytes`. */
};

struct shard_outcomes *shard_outcomes_new(const struct base_allocator *allocator)
{
    struct shard_outcomes *outcomes = base_alloc_zero(allocator, sizeof(*outcomes));
    outcomes->allocator = allocator;
    outcomes->bytes = base_builder_empty(allocator);
    return outcomes;
}

void shard_outcomes_free(struct shard_outcomes *outcomes)
{
    if (outcomes == NULL)
        return;
    base_builder_fini(&outcomes->bytes);
    base_array_free(outcomes->allocator, outcomes->items, &outcomes->capacity,
                    sizeof(struct outcome));
    base_free(outcomes->allocator, outcomes, sizeof(*outcomes));
}

void shard_outcomes_clear(struct shard_outcomes *outcomes)
{
    outcomes->count = 0;
    outcomes->size = 0;
    base_builder_trim(&outcomes->bytes, SHARD_MEMORY_KEPT_MAX);
}

void shard_outcomes_trim(struct shard_outcomes *outcomes, size_t keep_max)
{
    if (outcomes->count > 0 ||
        outcomes->bytes.capacity + outcomes->capacity * sizeof(struct outcome) <= keep_max)
        return;
    base_builder_fini(&outcomes->bytes);
    base_array_free(outcomes->allocator, outcomes->items, &outcomes->capacity,
                    sizeof(struct outcome));
    outcomes->items = NULL;
}

size_t shard_outcomes_count(const struct shard_outcomes *outcomes)
{
    return outcomes->count;
}

bool shard_outcomes_next(const struct shard_outcomes *outcomes, size_t *cursor,
                         struct shard_outcome *ret_outcome)
{
    TORC_ASSERT(*cursor <= outcomes->count);
    if (*cursor == outcomes->count)
        return false;
    const struct outcome *item = &outcomes->items[(*cursor)++];
    *ret_outcome = item->outcome;
    ret_outcome->answer = base_bytes_of(outcomes->bytes.data + item->at, item->size);
    return true;
}

/* Returns room for `size` more bytes. The caller adds to outcomes->size what it has written. */
static uint8_t *outcomes_reserve(struct shard_outcomes *outcomes, size_t size)
{
    uint8_t *bytes = base_builder_resize(&outcomes->bytes, outcomes->size + size);
    return bytes + outcomes->size;
}

static void outcomes_push(struct shard_outcomes *outcomes, struct outcome item)
{
    outcomes->items = base_array_reserve(outcomes->allocator, outcomes->items, &outcomes->capacity,
                                         outcomes->count + 1, sizeof(struct outcome));
    outcomes->items[outcomes->count++] = item;
}

void shard_outcomes_add(struct shard_outcomes *outcomes, const struct shard_outcome *outcome)
{
    struct base_bytes answer = outcome->answer;
    uint8_t *at = outcomes_reserve(outcomes, answer.size + 1);
    if (answer.size > 0)
        memcpy(at, answer.data, answer.size);
    outcomes_push(outcomes, (struct outcome){*outcome, outcomes->size, answer.size});
    outcomes->size += answer.size;
}

void shard_answer_begin(struct shard_run *run, enum wire_answer_status status, uint64_t number,
                        uint64_t clock, uint64_t detail)
{
    struct shard_outcomes *outcomes = run->outcomes;
    run->answer_at = outcomes->size;
    run->result_count = 0;
    uint8_t *at = outcomes_reserve(outcomes, WIRE_ANSWER_HEADER_SIZE);
    outcomes->size += wire_answer_begin(at, WIRE_ANSWER_HEADER_SIZE, status, number, clock, detail);
}

void shard_answer_result(struct shard_run *run, const struct wire_result *result)
{
    size_t size = wire_result_size(result);
    uint8_t *at = outcomes_reserve(run->outcomes, size);
    run->outcomes->size += wire_result_write(at, size, result);
    run->result_count++;
}

struct wire_result shard_answer_latest(const struct shard_run *run)
{
    size_t first = run->answer_at + WIRE_ANSWER_HEADER_SIZE;
    const struct wire_answer answer = {
        .results = base_bytes_of(run->outcomes->bytes.data + first, run->outcomes->size - first)};
    struct wire_result result = {.kind = WIRE_RESULT_NIL};
    for (size_t cursor = 0; wire_result_next(&answer, &cursor, &result);)
        continue;
    return result;
}

struct base_bytes shard_answer_end(struct shard_run *run, struct wire_client_id client,
                                   uint64_t number)
{
    struct shard_outcomes *outcomes = run->outcomes;
    uint8_t *answer = outcomes->bytes.data + run->answer_at;
    size_t size = outcomes->size - run->answer_at;
    wire_answer_end(answer, size, run->result_count);
    struct shard_outcome outcome = {.kind = SHARD_ANSWERED, .client = client, .number = number};
    outcomes_push(outcomes, (struct outcome){outcome, run->answer_at, size});
    return base_bytes_of(answer, size);
}

void shard_answer_drop(struct shard_run *run)
{
    TORC_ASSERT(run->outcomes->size >= run->answer_at);
    run->outcomes->size = run->answer_at;
}

struct base_bytes shard_answer_refusal(struct shard_run *run, struct wire_client_id client,
                                       uint64_t number, enum wire_answer_status status,
                                       uint64_t detail)
{
    uint64_t clock = run->clock > run->stamp ? run->clock : run->stamp;
    shard_answer_begin(run, status, number, clock, detail);
    return shard_answer_end(run, client, number);
}

struct base_bytes shard_answer_moved(struct shard_run *run, struct wire_client_id client,
                                     uint64_t number, uint32_t vnode)
{
    /* `to` is the group that got the vnode from this one. 0: this group never owned it. */
    uint32_t group = shard_vnode_state(run->machine, vnode)->move.to;
    return shard_answer_refusal(run, client, number, WIRE_MOVED, (uint64_t)vnode << 32 | group);
}

struct base_bytes shard_answer_again(struct shard_run *run, const struct wire_request *request,
                                     struct base_bytes answer)
{
    struct shard_outcome outcome = {.kind = SHARD_ANSWERED,
                                    .client = request->client,
                                    .number = request->number,
                                    .answer = answer};
    run->machine->counters.from_records++;
    shard_outcomes_add(run->outcomes, &outcome);
    return answer;
}

bool shard_answer_fits(struct base_bytes bytes)
{
    struct wire_answer answer;
    return wire_answer_read(bytes, &answer) == TORC_OK && answer.encoded.size == bytes.size;
}
