#include "shard/node/usage/databases.h"

#include "lib/base/deadline.h"
#include "shard/machine/state/bytes.h"

enum { ASK_INTERVAL_MS = 500 };

struct node_shard_bytes {
    Torc__Wire__DatabaseBytes message; /* First, so that node_databases_free finds the rest. */
    uint64_t bytes[BASE_DATABASES_MAX];
};

/* ---- On every node ---- */

struct node_databases node_databases_new(const struct node_core *node)
{
    struct node_databases databases = {0};
    for (size_t i = 0; i < node->replica_count; i++) {
        const struct node_replica *replica = node->replicas[i];
        struct node_shard_bytes found;
        if (replica->state != NODE_REPLICA_RUNNING || replica->service == NULL ||
            !shard_service_leads(replica->service) ||
            !shard_bytes_of_databases(shard_service_machine(replica->service), found.bytes))
            continue;
        struct node_shard_bytes *own = base_alloc(node->allocator, sizeof(*own));
        memcpy(own->bytes, found.bytes, sizeof(found.bytes));
        own->message = (Torc__Wire__DatabaseBytes)TORC__WIRE__DATABASE_BYTES__INIT;
        own->message.group = replica->group;
        own->message.bytes = own->bytes;
        for (size_t k = 0; k < BASE_DATABASES_MAX; k++)
            own->message.n_bytes = own->bytes[k] != 0 ? k + 1 : own->message.n_bytes;
        databases.list =
            base_array_reserve(node->allocator, databases.list, &databases.capacity,
                               databases.count + 1, sizeof(Torc__Wire__DatabaseBytes *));
        databases.list[databases.count++] = &own->message;
    }
    return databases;
}

void node_databases_free(const struct node_core *node, struct node_databases *databases)
{
    for (size_t i = 0; i < databases->count; i++)
        base_free(node->allocator, databases->list[i], sizeof(struct node_shard_bytes));
    base_array_free(node->allocator, databases->list, &databases->capacity,
                    sizeof(Torc__Wire__DatabaseBytes *));
}

/* ---- On the leader of the placement group ---- */

void node_quotas_fini(struct node_quotas *quotas, const struct node_core *node)
{
    base_array_free(node->allocator, quotas->shards, &quotas->capacity, sizeof(*quotas->shards));
    *quotas = (struct node_quotas){0};
}

static void answer_take(struct node_quotas *quotas, const struct node_core *node,
                        const Torc__Wire__DatabaseBytes *answer)
{
    size_t at = 0;
    if (answer->group == CLUSTER_PLACEMENT_GROUP ||
        cluster_map_find_group(&node->map, answer->group) == NULL)
        return;
    while (at < quotas->count && quotas->shards[at].message.group != answer->group)
        at++;
    quotas->shards = base_array_reserve(node->allocator, quotas->shards, &quotas->capacity, at + 1,
                                        sizeof(*quotas->shards));
    quotas->count += at == quotas->count;
    quotas->shards[at] = (struct node_shard_bytes){.message.group = answer->group};
    for (size_t i = 0; i < answer->n_bytes && i < BASE_DATABASES_MAX; i++)
        quotas->shards[at].bytes[i] = answer->bytes[i];
}

bool node_quotas_receive(struct node_quotas *quotas, struct node_core *node, uint32_t from,
                         const Torc__Wire__Usage *message)
{
    for (size_t i = 0; quotas->ask_at_ms != 0 && i < message->n_databases; i++)
        answer_take(quotas, node, message->databases[i]);
    if (!message->asks_databases)
        return message->n_databases > 0;
    struct node_databases databases = node_databases_new(node);
    Torc__Wire__Usage answer = TORC__WIRE__USAGE__INIT;
    answer.databases = databases.list;
    answer.n_databases = databases.count;
    for (size_t i = 0; from == node->config.id && i < databases.count; i++)
        answer_take(quotas, node, databases.list[i]);
    if (from != node->config.id && databases.count > 0)
        node_send(node, from, 0, WIRE_TYPE_USAGE, &answer.base, base_bytes_of(NULL, 0));
    node_databases_free(node, &databases);
    return true;
}

/* Until all shards have answered, the sums may be too low. So they close databases, and open none. */
static void judge(struct node_quotas *quotas, struct node_core *node)
{
    struct cluster_quotas judged = node->map.quotas;
    bool has_changed = false;
    for (size_t i = quotas->count; i-- > 0;) {
        if (cluster_map_find_group(&node->map, quotas->shards[i].message.group) == NULL)
            quotas->shards[i] = quotas->shards[--quotas->count];
    }
    bool is_whole = quotas->count + 1 == node->map.group_count;
    for (size_t database = 0; database < judged.count; database++) {
        uint64_t used = 0;
        for (size_t i = 0; i < quotas->count; i++)
            used += quotas->shards[i].bytes[database];
        enum cluster_quota_state state = cluster_quota_state_of(judged.bytes[database], used);
        if (state > judged.states[database] || (is_whole && state < judged.states[database])) {
            judged.states[database] = state;
            has_changed = true;
        }
    }
    Torc__Wire__Quotas message = cluster_quotas_message(&judged);
    Torc__Wire__Place place = TORC__WIRE__PLACE__INIT;
    place.change_case = TORC__WIRE__PLACE__CHANGE_JUDGE_QUOTAS;
    place.judge_quotas = &message;
    if (has_changed)
        node_place(node, node->config.id, &place);
}

uint64_t node_quotas_turn(struct node_quotas *quotas, struct node_core *node)
{
    struct consensus_info info;
    if (node->map.quotas.count == 0 || !node_replica_info(node, CLUSTER_PLACEMENT_GROUP, &info) ||
        !info.serving) {
        if (quotas->ask_at_ms != 0)
            node_quotas_fini(quotas, node);
        return BASE_NEVER;
    }
    if (node->now_ms < quotas->ask_at_ms)
        return quotas->ask_at_ms;
    Torc__Wire__Usage question = TORC__WIRE__USAGE__INIT;
    question.asks_databases = true;
    quotas->ask_at_ms = node->now_ms + ASK_INTERVAL_MS;
    (void)node_quotas_receive(quotas, node, node->config.id, &question);
    judge(quotas, node);
    for (size_t i = 0; i < node->peer_count; i++)
        node_send(node, node->peers[i].id, 0, WIRE_TYPE_USAGE, &question.base,
                  base_bytes_of(NULL, 0));
    return quotas->ask_at_ms;
}
