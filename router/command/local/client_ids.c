#include "router/command/local/client_ids.h"

#include "lib/base/number.h"
#include "lib/base/word.h"
#include "router/cache/forwarding.h"

enum { LOOK_US_MIN = 100 * 1000 }; /* Between two walks over all connections. */

/* The words of a command that name clients. */
struct ids {
    size_t first, end;
    bool is_redirect;
};

static struct ids filter_ids(const struct base_bytes *args, size_t arg_count)
{
    struct ids ids = {0};
    int64_t id;
    for (size_t at = 2, end; at + 1 < arg_count; at = end) {
        bool is_id = base_word_is(args[at], "id");
        end = at + 2;
        while ((is_id || base_word_is(args[at], "not-id")) && end < arg_count &&
               base_number_read(args[end], &id))
            end++;
        if (is_id)
            ids = (struct ids){.first = at + 1, .end = end};
    }
    return ids;
}

static struct ids ids_of(const struct base_bytes *args, size_t arg_count)
{
    if (arg_count < 3 || !base_word_is(args[0], "client"))
        return (struct ids){0};
    if (base_word_is(args[1], "kill") || base_word_is(args[1], "list"))
        return filter_ids(args, arg_count);
    if (base_word_is(args[1], "unblock"))
        return (struct ids){.first = 2, .end = 3};
    for (size_t at = 3; at + 1 < arg_count && base_word_is(args[1], "tracking"); at++) {
        if (base_word_is(args[at], "redirect"))
            return (struct ids){.first = at + 1, .end = at + 2, .is_redirect = true};
        at += base_word_is(args[at], "prefix");
    }
    return (struct ids){0};
}

bool router_client_ids_are_named(const struct base_bytes *args, size_t arg_count)
{
    return ids_of(args, arg_count).end != 0;
}

/* 0: the word is no id, or names a client of this router. */
static uint64_t foreign_id(const struct router *router, struct base_bytes word)
{
    int64_t id;
    return base_number_read(word, &id) && id > 0 &&
                   router_connection_find(router, (uint64_t)id) == NULL
               ? (uint64_t)id
               : 0;
}

/* Whether another router may have given out the id, although this router knows of none. */
static bool is_unknown(const struct router *router, uint64_t id)
{
    return id >= ROUTER_CLIENT_ID_MIN && id < ROUTER_CLIENT_ID_END &&
           !router_remote_is_own(router, id) && !router_relay_knows_others(router->relay);
}

/* ---- Asking ---- */

/* The bytes of all questions of the command, or 0 if it needs none. */
static size_t questions_size(const struct router *router, const struct router_resp *resp,
                             struct ids ids)
{
    enum { QUESTION_OVERHEAD = 256, WORD_OVERHEAD = 4 };
    size_t size = QUESTION_OVERHEAD, count = 0;
    for (size_t i = 0; i < resp->arg_count; i++) {
        if (i >= ids.first && i < ids.end) {
            uint64_t id = foreign_id(router, resp->args[i]);
            count += id != 0 && router_remote_owners(router, id) > 0;
        } else if (!ids.is_redirect) {
            size += WORD_OVERHEAD + resp->args[i].size;
        }
    }
    return count * size;
}

/* Each id gets its own question, so that a router with several blocks does nothing twice. */
static void ask(struct router *router, struct router_connection *connection, struct ids ids,
                size_t word)
{
    const struct router_resp *resp = &connection->resp;
    struct router_question *question = connection->question;
    uint64_t id = foreign_id(router, resp->args[word]);
    if (id == 0 || router_remote_owners(router, id) == 0)
        return;
    struct base_builder words = base_builder_empty(router->allocator);
    for (size_t i = 0; i < resp->arg_count && !ids.is_redirect;
         i = i + 1 == ids.first ? ids.end : i + 1) {
        router_remote_word_append(&words, resp->args[i]);
        if (i + 1 == ids.first)
            router_remote_word_append(&words, resp->args[word]);
    }
    if (ids.is_redirect) {
        question->redirect_id = id;
        router_forwarding_open(router, id);
    }
    question->awaited += router_remote_owners(router, id);
    router_remote_send(router,
                       (struct router_remote){.type = ids.is_redirect ? ROUTER_REMOTE_REDIRECT
                                                                      : ROUTER_REMOTE_COMMAND,
                                              .to = id,
                                              .from = connection->id,
                                              .number = question->number,
                                              .words = base_builder_bytes(&words)});
    base_builder_fini(&words);
}

static void question_begin(struct router *router, struct router_connection *connection,
                           struct ids ids)
{
    router_question_end(router, connection);
    connection->question = base_alloc(router->allocator, sizeof(*connection->question));
    *connection->question = (struct router_question){
        .waiting_us = connection->waiting_us != 0 ? connection->waiting_us : router->now_us,
        .number = ++router->last_question,
        .deadline_us = router->now_us + (uint64_t)router->config.courier.request_timeout_ms * 1000,
        .lines = base_builder_empty(router->allocator)};
    router->questions_at_us =
        base_earlier(router->questions_at_us, connection->question->deadline_us);
    for (size_t word = ids.first; word < ids.end; word++)
        ask(router, connection, ids, word);
}

static bool wait_for(struct router_connection *connection, enum router_wait wait)
{
    connection->wait = wait;
    return true;
}

bool router_client_ids_wait(struct router *router, struct router_connection *connection)
{
    const struct router_resp *resp = &connection->resp;
    const struct router_question *question = router_question_of(connection);
    if (question != NULL)
        return question->awaited > 0 && router->now_us < question->deadline_us &&
               wait_for(connection, ROUTER_WAIT_RELAY);
    struct ids ids = ids_of(resp->args, resp->arg_count);
    if (ids.first == ids.end)
        return false;
    bool awaits = false;
    for (size_t i = ids.first; i < ids.end && router_relay_awaits_others(router->relay); i++)
        awaits |= is_unknown(router, foreign_id(router, resp->args[i]));
    size_t size = questions_size(router, resp, ids);
    if (!awaits && (size == 0 || size > ROUTER_REMOTE_SIZE_MAX))
        return false;
    if (connection->first_call != NULL)
        return wait_for(connection, ROUTER_WAIT_REPLIES);
    if (awaits || !router_relay_has_room(router->relay))
        router->publishers_wait = true;
    else
        question_begin(router, connection, ids);
    return wait_for(connection, ROUTER_WAIT_RELAY);
}

const char *router_client_ids_objection(const struct router *router,
                                        const struct router_connection *connection,
                                        const struct base_bytes *args, size_t arg_count)
{
    const struct router_question *question = router_question_of(connection);
    if (question != NULL)
        return question->awaited == 0 ? NULL
                                      : "ERR the router of that client has not answered in time: "
                                        "the command may have taken effect there";
    struct ids ids = ids_of(args, arg_count);
    for (size_t i = ids.first; i < ids.end; i++) {
        uint64_t id = foreign_id(router, args[i]);
        if (id != 0 && router_remote_owners(router, id) > 0)
            return "ERR that client id belongs to another router: send the command outside of "
                   "MULTI, and with at most 1000 ids";
        if (is_unknown(router, id))
            return "ERR that client id is not of this router, which cannot reach the other routers";
    }
    return NULL;
}

/* ---- Answers ---- */

static void resume(struct router *router, struct router_connection *connection)
{
    if (connection->wait == ROUTER_WAIT_RELAY)
        connection->wait = ROUTER_WAIT_NOTHING;
    router_connection_touch(router, connection);
}

void router_client_ids_take(struct router *router, const struct router_remote *answer)
{
    struct router_connection *connection = router_connection_find(router, answer->to);
    struct router_question *question = connection != NULL ? router_question_of(connection) : NULL;
    struct base_bytes words = answer->words, lines;
    if (question == NULL || question->number != answer->number || question->awaited == 0)
        return;
    question->count += answer->value > 0;
    /* A longer reply would close the client anyway. */
    if (router_remote_word_next(&words, &lines) &&
        question->lines.size <= router->config.client_output_max)
        base_builder_append(&question->lines, lines);
    if (--question->awaited == 0)
        resume(router, connection);
}

uint64_t router_client_ids_turn(struct router *router)
{
    if (router->now_us < router->questions_at_us)
        return router->questions_at_us;
    uint64_t at_us = BASE_NEVER;
    for (struct router_connection *at = router->connections; at != NULL; at = at->next) {
        const struct router_question *question = router_question_of(at);
        if (question == NULL || question->awaited == 0 || router_is_closed(at))
            continue;
        if (router->now_us >= question->deadline_us)
            resume(router, at);
        else
            at_us = base_earlier(at_us, question->deadline_us);
    }
    router->questions_at_us =
        at_us > router->now_us + LOOK_US_MIN ? at_us : router->now_us + LOOK_US_MIN;
    return router->now_us;
}
