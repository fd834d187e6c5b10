#include "shard/leader/gate.h"

#include <string.h>

#include "lib/base/assert.h"
#include "lib/base/deadline.h"

/* A larger write counts as so large. Otherwise its sender's next write would time out before its turn. */
enum { CHARGE_SIZE_MAX = 256 << 10 };

struct shard_gate_queue {
    struct wire_client_id client;
    struct shard_held *first, *last;
    size_t weight;
    uint64_t position; /* Rises with the bytes that the queue has sent. */
};

struct shard_held *shard_gate_release(const struct shard_gate *gate, struct shard_held *held)
{
    struct shard_held *next = held->next;
    base_free(gate->allocator, held, sizeof(*held) + held->size);
    return next;
}

void shard_gate_fini(struct shard_gate *gate)
{
    for (struct shard_held *held = shard_gate_take_overdue(gate, BASE_NEVER); held != NULL;)
        held = shard_gate_release(gate, held);
    for (size_t i = 0; i < SHARD_GATE_CLASS_COUNT; i++) {
        struct shard_gate_queues *queues = &gate->classes[i];
        base_array_free(gate->allocator, queues->list, &queues->capacity, sizeof(*queues->list));
        *queues = (struct shard_gate_queues){0};
    }
}

/* A small write weighs more than its size, so that one sum enforces both limits. */
static size_t weight_of(const struct shard_gate *gate, size_t size)
{
    TORC_ASSERT(gate->count_max > 0);
    size_t least = gate->size_max / gate->count_max;
    return size > least ? size : least;
}

static struct shard_gate_queue *queue_of(const struct shard_gate *gate,
                                         struct shard_gate_queues *queues,
                                         struct wire_client_id client)
{
    struct shard_gate_queue *unused = NULL;
    bool is_full = queues->count == SHARD_GATE_QUEUES_MAX;
    for (size_t i = 0; i < queues->count; i++) {
        struct shard_gate_queue *queue = &queues->list[i];
        if (queue->client.low == client.low && queue->client.high == client.high)
            return queue;
        if (queue->first == NULL && (queue->position <= gate->position || is_full))
            unused = queue;
    }
    if (unused == NULL && is_full)
        return &queues->list[client.low % SHARD_GATE_QUEUES_MAX];
    if (unused == NULL) {
        queues->list = base_array_reserve(gate->allocator, queues->list, &queues->capacity,
                                          queues->count + 1, sizeof(*queues->list));
        unused = &queues->list[queues->count++];
    }
    *unused = (struct shard_gate_queue){.client = client};
    return unused;
}

bool shard_gate_add(struct shard_gate *gate, const struct wire_request *request,
                    enum shard_gate_class of_class, uint64_t until_ms)
{
    struct shard_gate_queues *queues = &gate->classes[of_class];
    struct shard_gate_queue *queue = queue_of(gate, queues, request->client);
    bool is_light = of_class == SHARD_GATE_SMALL && queue->first == NULL;
    if (queue->weight * queues->busy_count >= gate->size_max ||
        (queues->weight >= 2 * gate->size_max && !is_light))
        return false;
    size_t size = request->encoded.size;
    struct shard_held *held = base_alloc(gate->allocator, sizeof(*held) + size);
    *held = (struct shard_held){.of_class = of_class, .until_ms = until_ms, .size = size};
    memcpy(held->request, request->encoded.data, size);
    queues->busy_count += queue->first == NULL;
    *(queue->first == NULL ? &queue->first : &queue->last->next) = held;
    queue->last = held;
    queue->weight += weight_of(gate, size);
    queues->weight += weight_of(gate, size);
    gate->count++;
    return true;
}

/* The caller keeps `last` of the queue right. */
static struct shard_held *unlink_held(struct shard_gate *gate, struct shard_gate_queue *queue,
                                      struct shard_held **link)
{
    struct shard_held *held = *link;
    struct shard_gate_queues *queues = &gate->classes[held->of_class];
    *link = held->next;
    held->next = NULL;
    queue->weight -= weight_of(gate, held->size);
    queues->weight -= weight_of(gate, held->size);
    queues->busy_count -= queue->first == NULL;
    gate->count--;
    return held;
}

static struct shard_gate_queue *next_queue(const struct shard_gate *gate, const bool *is_closed)
{
    struct shard_gate_queue *next = NULL;
    for (size_t of_class = 0; of_class < SHARD_GATE_CLASS_COUNT; of_class++) {
        for (size_t i = 0; i < gate->classes[of_class].count && !is_closed[of_class]; i++) {
            struct shard_gate_queue *queue = &gate->classes[of_class].list[i];
            if (queue->first != NULL && (next == NULL || queue->position < next->position))
                next = queue;
        }
    }
    return next;
}

struct shard_held *shard_gate_take(struct shard_gate *gate,
                                   bool (*may_pass)(void *context, const struct shard_held *held),
                                   void *context)
{
    bool is_closed[SHARD_GATE_CLASS_COUNT] = {false};
    struct shard_gate_queue *queue;
    while ((queue = next_queue(gate, is_closed)) != NULL && !may_pass(context, queue->first))
        is_closed[queue->first->of_class] = true;
    if (queue == NULL)
        return NULL;
    /* A queue that was idle goes first once, but saves up no further turns. */
    if (queue->position > gate->position)
        gate->position = queue->position;
    size_t size = queue->first->size;
    queue->position = gate->position + (size < CHARGE_SIZE_MAX ? size : CHARGE_SIZE_MAX);
    return unlink_held(gate, queue, &queue->first);
}

struct shard_held *shard_gate_take_overdue(struct shard_gate *gate, uint64_t now_ms)
{
    struct shard_held *overdue = NULL, **end = &overdue;
    for (size_t of_class = 0; of_class < SHARD_GATE_CLASS_COUNT; of_class++) {
        for (size_t i = 0; i < gate->classes[of_class].count; i++) {
            struct shard_gate_queue *queue = &gate->classes[of_class].list[i];
            for (struct shard_held **link = &queue->first; *link != NULL;) {
                if ((*link)->until_ms <= now_ms) {
                    *end = unlink_held(gate, queue, link);
                    end = &(*end)->next;
                } else {
                    queue->last = *link;
                    link = &(*link)->next;
                }
            }
        }
    }
    return overdue;
}
