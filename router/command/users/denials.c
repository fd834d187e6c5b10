/*
 * router/command/users/denials -- ACL LOG: the newest denied commands and failed logins of this router.
 */
#include "router/command/handlers.h"
#include "router/command/local/local.h"
#include "router/command/users/users.h"
#include "router/resp/number.h"
#include "router/resp/reply.h"
#include "router/resp/word.h"

enum {
    /* A denial only raises the count of a like one among the newest. */
    ALIKE_AMONG = 10,
    ALIKE_WITHIN_US = 60 * 1000 * 1000,
    TEXT_SIZE_MAX = 1024, /* Longer texts of an entry are cut. */
    SHOWN_PRESET = 10,
};

struct router_denial {
    uint64_t count, last_us;
    const char *reason;
    enum router_context context;
    struct base_builder object, user, client;
};

static struct base_bytes cut(struct base_bytes text)
{
    return base_bytes_of(text.data, text.size < TEXT_SIZE_MAX ? text.size : TEXT_SIZE_MAX);
}

void router_denials_trim(struct router *router, size_t count)
{
    struct router_users *users = router_users_of(router);
    while (users->denial_count > count) {
        struct router_denial *denial = users->denials[--users->denial_count];
        base_builder_fini(&denial->object);
        base_builder_fini(&denial->user);
        base_builder_fini(&denial->client);
        base_free(router->allocator, denial, sizeof(*denial));
    }
}

static bool is_alike(const struct router *router, const struct router_denial *denial,
                     const struct router_denied *denied)
{
    return strcmp(denial->reason, denied->reason) == 0 && denial->context == denied->context &&
           router->now_us - denial->last_us <= ALIKE_WITHIN_US &&
           base_bytes_equal(base_builder_bytes(&denial->object), cut(denied->object)) &&
           base_bytes_equal(base_builder_bytes(&denial->user), cut(denied->user));
}

/* Returns the place of the entry that counts this denial. It may be a new, last one. */
static size_t place_of(struct router *router, const struct router_denied *denied)
{
    struct router_users *users = router_users_of(router);
    for (size_t i = 0; i < users->denial_count && i < ALIKE_AMONG; i++) {
        if (is_alike(router, users->denials[i], denied))
            return i;
    }
    struct base_builder empty = base_builder_empty(router->allocator);
    struct router_denial *denial = base_alloc(router->allocator, sizeof(*denial));
    *denial = (struct router_denial){.reason = denied->reason,
                                     .context = denied->context,
                                     .object = empty,
                                     .user = empty,
                                     .client = empty};
    base_builder_append(&denial->object, cut(denied->object));
    base_builder_append(&denial->user, cut(denied->user));
    users->denials = base_array_reserve(router->allocator, users->denials, &users->denial_capacity,
                                        users->denial_count + 1, sizeof(struct router_denial *));
    users->denials[users->denial_count] = denial;
    return users->denial_count++;
}

void router_denials_add(struct router *router, const struct router_connection *connection,
                        const struct router_denied *denied)
{
    struct router_users *users = router_users_of(router);
    struct base_builder client = base_builder_empty(router->allocator);
    size_t place = place_of(router, denied);
    struct router_denial *denial = users->denials[place];
    memmove(users->denials + 1, users->denials, place * sizeof(struct router_denial *));
    users->denials[0] = denial;
    denial->count++;
    denial->last_us = router->now_us;
    router_client_describe(router, connection, &client);
    denial->client.size = 0;
    base_builder_append(&denial->client,
                        cut(base_bytes_of(client.data, client.size - strlen("\n"))));
    base_builder_fini(&client);
    router_denials_trim(router, users->denials_max);
}

static void reply_seconds(struct router_local *local, uint64_t us)
{
    struct base_builder *text = &local->router->scratch;
    text->size = 0;
    base_builder_format(text, "%llu.%03u", (unsigned long long)(us / 1000000),
                        (unsigned)(us / 1000 % 1000));
    if (local->connection->protocol == ROUTER_PROTOCOL_2)
        router_reply_bulk(local->out, base_builder_bytes(text));
    else
        base_builder_format(local->out, ",%.*s\r\n", (int)text->size, (const char *)text->data);
}

static void reply_denial(struct router_local *local, const struct router_denial *denial)
{
    static const char *const contexts[] = {"toplevel", "multi", "lua"};
    struct base_builder *out = local->out;
    router_reply_map(out, local->connection->protocol, 7);
    router_reply_bulk_text(out, "count");
    router_reply_integer(out, (int64_t)denial->count);
    router_reply_bulk_text(out, "reason");
    router_reply_bulk_text(out, denial->reason);
    router_reply_bulk_text(out, "context");
    router_reply_bulk_text(out, contexts[denial->context]);
    router_reply_bulk_text(out, "object");
    router_reply_bulk(out, base_builder_bytes(&denial->object));
    router_reply_bulk_text(out, "username");
    router_reply_bulk(out, base_builder_bytes(&denial->user));
    router_reply_bulk_text(out, "age-seconds");
    reply_seconds(local, local->router->now_us - denial->last_us);
    router_reply_bulk_text(out, "client-info");
    router_reply_bulk(out, base_builder_bytes(&denial->client));
}

void router_local_acl_log(struct router_local *local)
{
    const struct router_users *users = router_users_of(local->router);
    int64_t wanted = SHOWN_PRESET;
    if (local->arg_count > 3) {
        router_local_fail_subcommand(local, "ACL");
    } else if (local->arg_count == 3 && router_word_is(local->args[2], "reset")) {
        router_denials_trim(local->router, 0);
        router_local_ok(local);
    } else if (local->arg_count == 3 && !router_number_read(local->args[2], &wanted)) {
        router_local_fail(local, "ERR value is not an integer or out of range");
    } else {
        size_t count = wanted < 0 ? 0 : (size_t)wanted;
        count = count < users->denial_count ? count : users->denial_count;
        router_reply_array(local->out, count);
        for (size_t i = 0; i < count; i++)
            reply_denial(local, users->denials[i]);
    }
}
