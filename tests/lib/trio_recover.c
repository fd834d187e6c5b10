#include "tests/lib/trio_recover.h"

#include <string.h>

#include "lib/base/assert.h"

enum { SHARD = 1, VNODES = 64, ASKS_MAX = 1000, ANSWER_MS = 5, REQUEST_MS = 500 };

static uint32_t both_groups[] = {CLUSTER_PLACEMENT_GROUP, SHARD};

struct trio *trio_recover_new(uint32_t consensus, uint32_t lease_ms)
{
    struct trio *trio = trio_new(1);
    struct cluster_map map;
    cluster_map_init(&map, base_allocator_system());
    cluster_map_copy(&map, trio_map(trio));
    map.groups[0].consensus = map.groups[SHARD].consensus = consensus;
    map.lease_ms = lease_ms;
    map.read_mode = lease_ms > 0 ? CONSENSUS_READ_LEASE : CONSENSUS_READ_QUORUM;
    TORC_ASSERT(cluster_map_flaw(&map) == NULL);
    trio_init_with(trio, &map);
    cluster_map_fini(&map);
    TORC_ASSERT(trio_run_until_serving(trio, 5000 + 10 * lease_ms));
    return trio;
}

Torc__Wire__Recover trio_step(Torc__Wire__Recover__Step step, uint32_t number)
{
    Torc__Wire__Recover request = TORC__WIRE__RECOVER__INIT;
    request.step = step;
    request.number = number;
    request.run = 1000 + number;
    request.groups = both_groups;
    request.n_groups = 2;
    request.group = SHARD;
    return request;
}

Torc__Wire__Recover trio_fence(struct trio *trio, uint32_t number, unsigned survivors)
{
    static ProtobufCBinaryData ids[TRIO_NODES];
    Torc__Wire__Recover request = trio_step(TORC__WIRE__RECOVER__STEP__FENCE, number);
    request.survivors = ids;
    for (uint32_t i = 0; i < TRIO_NODES; i++) {
        if ((survivors & 1U << i) != 0)
            ids[request.n_survivors++] =
                (ProtobufCBinaryData){WIRE_ID_SIZE, trio_map(trio)->nodes[i].storage.bytes};
    }
    return request;
}

const Torc__Wire__RecoverReply *trio_ask(struct trio *trio, uint32_t id,
                                         Torc__Wire__Recover request)
{
    static Torc__Wire__RecoverReply *reply;
    static uint64_t count;
    request.id = ++count;
    trio_send(trio, id, WIRE_TYPE_RECOVER, &request.base);
    trio_run(trio, ANSWER_MS);
    const struct wire_envelope *answer = trio_take_message(trio);
    TORC_ASSERT(answer != NULL && answer->type == WIRE_TYPE_RECOVER_REPLY);
    torc__wire__recover_reply__free_unpacked(reply, NULL);
    reply = torc__wire__recover_reply__unpack(NULL, answer->body.size, answer->body.data);
    TORC_ASSERT(reply != NULL && reply->id == request.id);
    return reply;
}

const Torc__Wire__RecoverReply *trio_finish(struct trio *trio, uint32_t id,
                                            Torc__Wire__Recover request)
{
    for (int i = 0;; i++) {
        const Torc__Wire__RecoverReply *reply = trio_ask(trio, id, request);
        if (reply->status != TORC_BUSY && reply->status != TORC_NOT_LEADER)
            return reply;
        if (i == ASKS_MAX)
            torc_assert_fail(reply->text, __FILE__, __LINE__);
    }
}

const Torc__Wire__RecoverLook *trio_look(struct trio *trio, uint32_t id)
{
    return trio_ask(trio, id, trio_step(TORC__WIRE__RECOVER__STEP__LOOK, 0))->look;
}

void trio_change_members(struct trio *trio, uint32_t id, uint32_t number, unsigned survivors)
{
    const Torc__Wire__RecoverLook *look = trio_look(trio, id);
    Torc__Wire__Group *groups[] = {look->replicas[0]->group, look->replicas[SHARD]->group};
    uint32_t nodes[TRIO_NODES];
    Torc__Wire__RecoverMembers members = TORC__WIRE__RECOVER_MEMBERS__INIT;
    members.number = number;
    members.groups = groups;
    members.n_groups = 2;
    members.survivors = nodes;
    for (uint32_t i = 0; i < TRIO_NODES; i++) {
        if ((survivors & 1U << i) != 0)
            nodes[members.n_survivors++] = i + 1;
    }
    Torc__Wire__Place place = TORC__WIRE__PLACE__INIT;
    place.change_case = TORC__WIRE__PLACE__CHANGE_RECOVER_MEMBERS;
    place.recover_members = &members;
    trio_change(trio, &place);
}

void trio_open(struct trio *trio, uint32_t id, uint32_t number, unsigned survivors)
{
    uint32_t vnodes[VNODES], owners[VNODES];
    for (uint32_t vnode = 0; vnode < VNODES; vnode++) {
        vnodes[vnode] = vnode;
        owners[vnode] = SHARD;
    }
    trio_change_members(trio, id, number, survivors);
    const Torc__Wire__RecoverReply *reply =
        trio_finish(trio, id, trio_step(TORC__WIRE__RECOVER__STEP__REPORT, number));
    TORC_ASSERT(reply->status == TORC_OK);
    Torc__Wire__Recover settle = trio_step(TORC__WIRE__RECOVER__STEP__SETTLE, number);
    settle.won = vnodes;
    settle.n_won = VNODES;
    settle.clock = reply->report->clock;
    TORC_ASSERT(trio_finish(trio, id, settle)->status == TORC_OK);
    Torc__Wire__RecoveryReport report = TORC__WIRE__RECOVERY_REPORT__INIT;
    Torc__Wire__RecoverOpen open = TORC__WIRE__RECOVER_OPEN__INIT;
    Torc__Wire__Place place = TORC__WIRE__PLACE__INIT;
    open.number = number;
    open.owners = owners;
    open.n_owners = VNODES;
    open.report = &report;
    place.change_case = TORC__WIRE__PLACE__CHANGE_RECOVER_OPEN;
    place.recover_open = &open;
    trio_change(trio, &place);
}

static bool request(struct trio *trio, uint32_t id, struct wire_op op, struct trio_answer *answer)
{
    static uint64_t number;
    return trio_request(trio, id, ++number, &op, REQUEST_MS, answer) && answer->status == WIRE_DONE;
}

bool trio_put_key(struct trio *trio, uint32_t id, const char *key)
{
    struct trio_answer answer;
    struct base_bytes bytes = base_bytes_text(key);
    return request(trio, id, (struct wire_op){.type = WIRE_OP_PUT, .key = bytes, .value = bytes},
                   &answer);
}

bool trio_has_key(struct trio *trio, uint32_t id, const char *key)
{
    struct trio_answer answer;
    struct wire_op get = {.type = WIRE_OP_GET, .key = base_bytes_text(key)};
    return request(trio, id, get, &answer) && answer.size == strlen(key) &&
           memcmp(answer.bytes, key, answer.size) == 0;
}
