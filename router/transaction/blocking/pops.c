#include "router/transaction/blocking/pops.h"

#include "lib/base/word.h"
#include "lib/collection/reply.h"
#include "ring/token.h"
#include "router/command/key/call.h"
#include "router/command/local/local.h"
#include "router/resp/reply.h"
#include "router/transaction/state/events.h"

static bool moves(const struct router_statement *statement)
{
    enum collection_command_id id = statement->command->collection;
    return id == COLLECTION_BLMOVE || id == COLLECTION_BRPOPLPUSH;
}

/* NO_COMMAND: no single pop does the command's work. */
static enum collection_command_id pop_of(const struct router_statement *statement)
{
    switch (statement->command->collection) {
    case COLLECTION_BLPOP:
        return COLLECTION_LPOP;
    case COLLECTION_BRPOP:
    case COLLECTION_BRPOPLPUSH:
        return COLLECTION_RPOP;
    case COLLECTION_BLMOVE:
        return base_word_is(statement->args[3], "RIGHT") ? COLLECTION_RPOP : COLLECTION_LPOP;
    case COLLECTION_BZPOPMIN:
        return COLLECTION_ZPOPMIN;
    case COLLECTION_BZPOPMAX:
        return COLLECTION_ZPOPMAX;
    default:
        return COLLECTION_NO_COMMAND;
    }
}

static struct collection *absent_open(void *context, struct base_bytes)
{
    return context;
}

/* A run on absent keys checks the words, so no second parser is needed. */
struct router_key_words router_pop_read(struct router *router,
                                        const struct router_statement *statement,
                                        struct collection_wait *wait)
{
    const struct router_command *command = statement->command;
    const struct wire_limits *limits = router_limits(router);
    struct router_key_words keys =
        router_command_keys(command, statement->args, statement->arg_count);
    bool fits = command->keys_of != router_keys_of_streams &&
                router_courier_map(router->courier) != NULL && keys.count <= WIRE_OPS_BASIC_MAX;
    for (size_t i = 0; i < keys.count && fits; i++) {
        size_t size = statement->args[router_key_word(keys, i)].size;
        fits = size <= router_key_size_max(limits) && size <= limits->value_size_max;
    }
    if (!fits)
        return (struct router_key_words){.count = 0};
    struct base_builder reply = base_builder_empty(router->allocator);
    struct collection absent;
    collection_init(&absent, &(struct collection_config){.allocator = router->allocator});
    collection_command_run(collection_command(command->collection),
                           &(struct collection_run){.allocator = router->allocator,
                                                    .args = statement->args,
                                                    .arg_count = statement->arg_count,
                                                    .open = absent_open,
                                                    .context = &absent,
                                                    .wait = wait,
                                                    .reply = &reply,
                                                    .reply_size_max = SIZE_MAX});
    collection_fini(&absent);
    base_builder_fini(&reply);
    keys.count = !wait->blocks ? 0 : moves(statement) ? 1 : keys.count;
    wait->blocks = false;
    return keys;
}

static uint32_t vnode_of(struct router *router, const struct router_statement *statement,
                         size_t word)
{
    unsigned bits = router_courier_map(router->courier)->ring->vnode_bits;
    return ring_vnode(
        ring_token(router_key_in(router, statement->database, statement->args[word]), bits), bits);
}

/* Only a run on the router makes receipts and notifications. The two operations of a move must reach one shard
 * whatever the map says, and a list that loses its last element would lose its expiry too. */
bool router_pop_fits_shard(struct router *router, const struct router_transaction *transaction)
{
    const struct router_statement *statement = &transaction->statements.list[0];
    if (pop_of(statement) == COLLECTION_NO_COMMAND ||
        router_events_wanted(router, statement->command))
        return false;
    if (!moves(statement))
        return !router->config.pop_receipts && transaction->receipt == NULL;
    return router_courier_map(router->courier)->feature_level >= CLUSTER_LEVEL_SAFE &&
           vnode_of(router, statement, 1) == vnode_of(router, statement, 2) &&
           !base_bytes_equal(statement->args[1], statement->args[2]);
}

size_t router_pop_append(struct router *router, const struct router_statement *statement,
                         struct base_bytes key, struct base_builder *ops)
{
    router_ops_append(ops, &(struct wire_op){.type = WIRE_OP_CALL_WRITE,
                                             .flags = WIRE_OP_RETURN_OLD,
                                             .a = pop_of(statement),
                                             .b = 1,
                                             .key = key});
    if (!moves(statement))
        return 1;
    bool is_to_end = statement->command->collection == COLLECTION_BLMOVE &&
                     base_word_is(statement->args[4], "RIGHT");
    router_ops_append(ops, &(struct wire_op){.type = WIRE_OP_CALL_WRITE,
                                             .flags = WIRE_OP_PUSHES_POPPED,
                                             .a = is_to_end ? COLLECTION_RPUSH : COLLECTION_LPUSH,
                                             .b = 1,
                                             .key = router_key_in(router, statement->database,
                                                                  statement->args[2])});
    return 2;
}

/* The shard's reply is an element, or an array of a member and its score. */
enum router_popped_kind router_pop_reply(const struct router *router,
                                         const struct router_statement *statement,
                                         struct base_bytes name, const struct wire_result *result,
                                         struct base_builder *out)
{
    struct collection_part part;
    size_t at = 0;
    if (result->kind != WIRE_RESULT_BYTES || !collection_part_next(result->bytes, &at, &part) ||
        part.kind == COLLECTION_ERROR)
        return ROUTER_POP_NEEDS_ROUTER;
    bool has_score = part.kind == COLLECTION_ARRAY;
    if (has_score ? part.number == 0 : part.kind != COLLECTION_BULK)
        return ROUTER_POPPED_NOTHING;
    if (!moves(statement)) {
        router_reply_array(out, has_score ? 3 : 2);
        router_reply_bulk(out, name);
    }
    at = has_score ? at : 0;
    router_collection_reply(base_bytes_of(result->bytes.data + at, result->bytes.size - at),
                            statement->protocol, router_replies_are_early(router), out);
    return ROUTER_POPPED_ELEMENT;
}
