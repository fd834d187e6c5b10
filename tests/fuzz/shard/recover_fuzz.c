/*
 * Gives a node the note of a recovery, or the steps of one. An odd first byte makes the rest of the input a
 * note: one that decodes must encode to the same, and a node must run with it. Otherwise the input is a list of
 * steps and crashes for a lone survivor, whose fields are mostly right. No assertion may fail.
 */
#include <string.h>

#include "lib/base/assert.h"
#include "ring/cluster/recovery.h"
#include "shard/node/core/core.h"
#include "tests/fuzz/input.h"
#include "tests/lib/trio_recover.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

enum { STEPS_MAX = 24, GROUPS = 2 };

static struct base_builder encoded_again(struct base_bytes bytes)
{
    struct node_note note = {0};
    struct base_builder encoded = base_builder_empty(base_allocator_system());
    if (node_note_decode(bytes, base_allocator_system(), &note) == TORC_OK)
        node_note_encode(&note, &encoded);
    node_note_fini(&note, base_allocator_system());
    return encoded;
}

static bool is_note(struct base_bytes bytes)
{
    struct base_builder once = encoded_again(bytes);
    struct base_builder twice = encoded_again(base_builder_bytes(&once));
    TORC_ASSERT(base_bytes_equal(base_builder_bytes(&once), base_builder_bytes(&twice)));
    bool decodes = once.size > 0;
    base_builder_fini(&once);
    base_builder_fini(&twice);
    return decodes;
}

static void restart(struct trio *trio)
{
    trio_kill(trio, 1);
    trio_start(trio, 1);
    trio_run(trio, 600);
}

static void send_step(struct trio *trio, struct input *input)
{
    uint32_t noted = trio_look(trio, 1)->number, groups[GROUPS];
    uint8_t step = take(input) % 6, how = take(input);
    uint32_t number =
        (uint32_t)take_near(input, noted + (step == TORC__WIRE__RECOVER__STEP__FENCE));
    Torc__Wire__Recover request = trio_fence(trio, number, how % 8 == 7 ? take(input) : 1);
    Torc__Wire__Replica replica = TORC__WIRE__REPLICA__INIT, *replicas = &replica;
    Torc__Wire__Group empty = TORC__WIRE__GROUP__INIT, *list = &empty;
    request.step = (Torc__Wire__Recover__Step)step;
    request.groups = groups;
    for (uint32_t i = 0; i < GROUPS; i++)
        groups[i] = (uint32_t)take_near(input, i);
    replica.id = take_near(input, cluster_recovery_base(number) + 1);
    empty.id = take(input) % (GROUPS + 1);
    empty.consensus = (uint32_t)take_near(input, CLUSTER_CONSENSUS_PAXOS);
    empty.replicas = &replicas;
    empty.n_replicas = 1;
    request.empty = &list;
    request.n_empty = how / 8 % 2;
    for (int i = how / 16 % 8; i >= 0; i--)
        trio_ask(trio, 1, request);
    if (how >= 128)
        restart(trio);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct input input = {data, size};
    uint8_t mode = take(&input);
    struct base_bytes note = base_bytes_of(input.at, input.size);
    if (mode % 2 == 1 && !is_note(note))
        return 0;
    struct trio *trio =
        trio_recover_new(mode / 2 % 2 == 0 ? CLUSTER_CONSENSUS_PAXOS : CLUSTER_CONSENSUS_RAFT, 0);
    trio_kill(trio, 2);
    trio_kill(trio, 3);
    if (mode % 2 == 1)
        trio_disk_note(trio, 1, note);
    trio_kill(trio, 1);
    if (mode / 4 % 4 == 1)
        trio_disk_damage(trio, 1, mode / 16 % GROUPS);
    trio_start(trio, 1);
    trio_run(trio, 600);
    for (int i = 0; i < STEPS_MAX && input.size > 0 && trio_node(trio, 1) != NULL; i++)
        send_step(trio, &input);
    trio_run(trio, 100);
    trio_free(trio);
    return 0;
}
