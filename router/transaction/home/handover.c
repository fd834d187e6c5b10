#include "router/transaction/home/handover.h"

#include <inttypes.h>
#include <stdio.h>

#include "lib/base/assert.h"
#include "lib/base/hash.h"
#include "lib/base/mutant.h"
#include "router/cache/cache.h"
#include "router/command/local/local.h"
#include "router/command/local/monitor.h"
#include "router/command/users/users.h"
#include "router/resp/reply.h"

#define REPLY_KEY_PREFIX "replies:"

enum { HEAD_SIZE = 11 };

/* ---- What may be handed over ---- */

/* MONITOR shows the commands of its own router's clients, and no others. */
bool router_handovers_are_possible(const struct router *router)
{
    const struct router_map *map = router_courier_map(router->courier);
    return map != NULL && map->feature_level >= CLUSTER_LEVEL_SAFE &&
           router->subscriptions.shared != NULL &&
           router_remote_owners(router, ROUTER_REMOTE_ALL) > 0 && !router->is_leaving &&
           router->pause == ROUTER_PAUSE_NOTHING && !router_is_monitored(router) &&
           router_users_are_known(router) && !router->awaits_lease &&
           router_relay_has_room(router->relay);
}

/* All other commands are about the connection, the router or the whole cluster. */
static bool runs_anywhere(const struct router_command *command, bool in_exec)
{
    if (router_command_is_local(command))
        return in_exec && (command->flags & ROUTER_FLAG_AFTER_COMMIT) != 0;
    return command->script != ROUTER_NO_SCRIPT ||
           ((command->first_key > 0 || command->keys_of != NULL) && command->begin == NULL);
}

/* A home lets no command wait, and keeps no receipts. But the workers of a busy queue mostly find a job at their first
 * try. A try that a shard runs needs no home. And a home would run the commands behind one that may block. */
static bool may_try_elsewhere(const struct router_transaction *transaction)
{
    const unsigned both = ROUTER_WRITES | ROUTER_COMPUTES;
    return (transaction->waiter == NULL && !transaction->may_block) ||
           ((transaction->traits & both) == both && transaction->receipt == NULL &&
            transaction->call->connection->blocking == ROUTER_TRIES);
}

/* A cache and a tracker must learn which keys their own router writes and reads. And only the client's router can keep
 * back the pops of a client that has left. */
bool router_handover_admits(const struct router *router,
                            const struct router_transaction *transaction)
{
    const struct router_connection *connection = transaction->call->connection;
    if (transaction->guests != NULL || transaction->stays || transaction->is_slow ||
        !may_try_elsewhere(transaction) || transaction->watches.size > 0 ||
        transaction->statements.count == 0 ||
        transaction->statements.bytes.size > ROUTER_BATCH_SIZE_MAX || router_has_left(connection) ||
        connection->is_on_cluster_port || connection->tracker.is_on || transaction->call->tracks ||
        router_cache_is_used(router->cache) || router_transaction_lacks_leader(router, transaction))
        return false;
    for (size_t i = 0; i < transaction->statements.count; i++) {
        if (!runs_anywhere(transaction->statements.list[i].command, transaction->is_exec))
            return false;
    }
    return true;
}

/* ---- The key of a reply row ---- */

struct base_bytes router_reply_key_write(uint8_t at[ROUTER_REPLY_KEY_SIZE],
                                         struct wire_client_id origin, uint64_t number)
{
    char name[ROUTER_REPLY_KEY_SIZE - BASE_KEY_HEAD_SIZE + 1];
    (void)snprintf(name, sizeof(name), REPLY_KEY_PREFIX "%016" PRIx64 "%016" PRIx64 "%016" PRIx64,
                   origin.high, origin.low, number);
    return base_key_code_write(at, base_bytes_text(name));
}

bool router_reply_key_is_valid(struct base_bytes key)
{
    return key.size == ROUTER_REPLY_KEY_SIZE && base_key_is_code(key) &&
           memcmp(key.data + BASE_KEY_HEAD_SIZE, REPLY_KEY_PREFIX, strlen(REPLY_KEY_PREFIX)) == 0;
}

/* ---- Nested words ---- */

static size_t word_begin(struct base_builder *words)
{
    router_remote_word_append(words, base_bytes_of(NULL, 0));
    return words->size;
}

static void word_end(struct base_builder *words, size_t begin)
{
    base_put_le32(words->data + begin - sizeof(uint32_t), (uint32_t)(words->size - begin));
}

/* ---- Transactions ---- */

/* Covers what a run depends on, and what may differ between routers. */
static uint64_t rules_hash(const struct router *router, const struct acl_user *user)
{
    return base_hash(user != NULL ? base_builder_bytes(&user->text) : base_bytes_text("")) +
           base_hash(base_bytes_text(router_redis_version(router))) + router->config.databases;
}

void router_handover_append(const struct router *router, struct base_builder *handover,
                            const struct router_transaction *transaction)
{
    uint8_t head[HEAD_SIZE];
    size_t begin = word_begin(handover);
    base_put_le64(head, rules_hash(router, transaction->user));
    head[8] = transaction->is_exec;
    head[9] = (uint8_t)transaction->call->protocol;
    head[10] = transaction->statements.list[0].database;
    router_remote_word_append(handover, base_bytes_of(head, sizeof(head)));
    router_remote_word_append(handover, transaction->user != NULL
                                            ? router_users_name(transaction->user)
                                            : base_bytes_text(""));
    for (size_t i = 0; i < transaction->statements.count; i++) {
        const struct router_statement *statement = &transaction->statements.list[i];
        size_t statement_begin = word_begin(handover);
        for (size_t k = 0; k < statement->arg_count; k++)
            router_remote_word_append(handover, statement->args[k]);
        word_end(handover, statement_begin);
    }
    word_end(handover, begin);
}

/* Queues a command. NULL: no origin would hand it over. */
static const struct router_command *statement_read(struct router *router, struct base_bytes words,
                                                   struct router_connection *connection,
                                                   bool in_exec)
{
    struct router_statement statement = {.database = connection->database};
    struct base_bytes *args = NULL;
    size_t capacity = 0;
    for (struct base_bytes word; router_remote_word_next(&words, &word);) {
        args = base_array_reserve(router->allocator, args, &capacity, statement.arg_count + 1,
                                  sizeof(*args));
        args[statement.arg_count++] = word;
    }
    statement.args = args;
    router->scratch.size = 0;
    if (statement.arg_count > 0 && words.size == 0)
        statement.command = router_command_find_words(router_table(router), args,
                                                      statement.arg_count, &router->scratch);
    bool is_valid = statement.command != NULL &&
                    router_command_arity_fits(statement.command, statement.arg_count) &&
                    runs_anywhere(statement.command, in_exec);
    if (is_valid)
        router_statement_append(router_table(router), &connection->queued, &statement);
    base_array_free(router->allocator, args, &capacity, sizeof(*args));
    return is_valid ? statement.command : NULL;
}

const struct router_command *router_handover_read(struct router *router, struct base_bytes word,
                                                  struct router_connection *connection,
                                                  bool *ret_is_exec)
{
    struct base_bytes head, name, words;
    const struct router_command *first = NULL;
    TORC_ASSERT(router_is_closed(connection) && connection->queued.size == 0);
    if (!router_remote_word_next(&word, &head) || head.size != HEAD_SIZE ||
        !router_remote_word_next(&word, &name))
        return NULL;
    bool is_exec = head.data[8] != 0, has_users = router_users_are_stored(router);
    struct acl_user *user = has_users ? router_users_find(router, name) : NULL;
    /* One of the two routers may lack the last change of the users. Without a user, a script may do anything. */
    bool has_same_rules = (has_users ? user != NULL : name.size == 0) &&
                          base_get_le64(head.data) == rules_hash(router, user);
    if ((!has_same_rules && !TORC_MUTANT(HOME_TAKES_ANY_USER)) ||
        (head.data[9] != ROUTER_PROTOCOL_2 && head.data[9] != ROUTER_PROTOCOL_3) ||
        head.data[10] >= router->config.databases)
        return NULL;
    router_login_set(router, connection, ROUTER_LOGIN_DONE, user);
    connection->protocol = head.data[9];
    connection->database = head.data[10];
    while ((is_exec || first == NULL) && router_remote_word_next(&word, &words)) {
        const struct router_command *command = statement_read(router, words, connection, is_exec);
        if (command == NULL)
            return NULL;
        first = first != NULL ? first : command;
    }
    *ret_is_exec = is_exec;
    return word.size == 0 ? first : NULL;
}

/* ---- Replies ---- */

void router_replies_append(struct base_builder *replies,
                           const struct router_transaction *transaction)
{
    size_t begin = word_begin(replies), at = 0;
    for (size_t i = 0; i < transaction->statements.count; i++) {
        size_t end = transaction->statements.list[i].reply_end;
        TORC_ASSERT(at < end && end <= transaction->reply.size);
        router_remote_word_append(replies, base_bytes_of(transaction->reply.data + at, end - at));
        at = end;
    }
    word_end(replies, begin);
}

bool router_replies_next(struct base_bytes *rest, struct router_transaction *transaction)
{
    struct base_bytes words, reply;
    if (!router_remote_word_next(rest, &words))
        return false;
    router_transaction_forget_run(transaction);
    for (size_t i = 0; i < transaction->statements.count; i++) {
        if (!router_remote_word_next(&words, &reply) || reply.size == 0)
            return false;
        base_builder_append(&transaction->reply, reply);
        transaction->statements.list[i].reply_end = transaction->reply.size;
    }
    return words.size == 0;
}

void router_reply_row_append(struct base_builder *row, uint64_t number, struct base_bytes replies)
{
    uint8_t word[sizeof(number)];
    base_put_le64(word, number);
    router_remote_word_append(row, base_bytes_of(word, sizeof(word)));
    router_remote_word_append(row, replies);
}

bool router_reply_row_next(struct base_bytes *rest, uint64_t *ret_number,
                           struct base_bytes *ret_replies)
{
    struct base_bytes word;
    if (!router_remote_word_next(rest, &word) || word.size != sizeof(*ret_number) ||
        !router_remote_word_next(rest, ret_replies))
        return false;
    *ret_number = base_get_le64(word.data);
    return true;
}
