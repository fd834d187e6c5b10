/*
 * router/command/users/denials -- keeps the newest denied commands and failed logins of this router.
 */
#include "router/command/users/users.h"

enum {
    /* A denial only raises the count of a like one among the newest. */
    ALIKE_AMONG = 10,
    ALIKE_WITHIN_US = 60 * 1000 * 1000,
    TEXT_SIZE_MAX = 1024, /* Longer texts of an entry are cut. */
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
    *denial = (struct router_denial){.id = users->next_denial_id++,
                                     .first_unix_ms = router->unix_us / 1000,
                                     .reason = denied->reason,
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
    denial->last_unix_us = router->unix_us;
    router_client_describe(router, connection, &client);
    denial->client.size = 0;
    base_builder_append(&denial->client,
                        cut(base_bytes_of(client.data, client.size - strlen("\n"))));
    base_builder_fini(&client);
    router_denials_trim(router, users->denials_max);
}
