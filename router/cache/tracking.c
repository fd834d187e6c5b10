#include "router/cache/tracking.h"

#include "lib/base/assert.h"
#include "lib/base/hash.h"
#include "lib/base/mutant.h"
#include "router/cache/forwarding.h"
#include "router/resp/empty_key.h"
#include "router/resp/reply.h"

enum {
    CHANGE_SLOTS = 16384,
    NAMES_PER_MESSAGE = 256,
    TRACKED_SHARE = 4, /* Tracked keys may take this part of clients_size_max. */
};

struct router_tracking {
    const struct base_allocator *allocator;
    router_may_read *may_read;
    /* By the hash of a name: when such a key was last reported. NULL: none was. */
    uint64_t *changed_us;
    uint64_t forgot_us;
    /* Whether some prefix has, or once had, this size. */
    bool has_prefix_size[ROUTER_PREFIX_SIZE_MAX + 1];
    struct base_bytes *names; /* Scratch memory: the keys of a message. */
    size_t name_count, name_capacity;
    struct base_builder message;
};

/* The content of one message. */
struct invalidation {
    const struct base_bytes *names; /* NULL: all keys. */
    size_t count;
    struct router_call *origin; /* The command that has made the change, if it is under way here. */
    const uint8_t
        *database; /* That of the keys, for BCAST. NULL: the client has read these names itself. */
};

BASE_COUNTER(router_stats, invalidations, "tracking_invalidations", TOTAL, "messages",
             "Messages that told a tracking client of changed keys.");

struct router_tracking *router_tracking_new(const struct base_allocator *allocator,
                                            router_may_read *may_read)
{
    struct router_tracking *tracking = base_alloc_zero(allocator, sizeof(*tracking));
    tracking->allocator = allocator;
    tracking->may_read = may_read;
    tracking->message = base_builder_empty(allocator);
    return tracking;
}

void router_tracking_free(struct router_tracking *tracking)
{
    const struct base_allocator *allocator = tracking->allocator;
    if (tracking->changed_us != NULL)
        base_free(allocator, tracking->changed_us, CHANGE_SLOTS * sizeof(uint64_t));
    base_array_free(allocator, tracking->names, &tracking->name_capacity, sizeof(*tracking->names));
    base_builder_fini(&tracking->message);
    base_free(allocator, tracking, sizeof(*tracking));
}

void router_tracking_add_prefix(struct router *router, struct router_connection *connection,
                                struct base_bytes prefix)
{
    TORC_ASSERT(prefix.size <= ROUTER_PREFIX_SIZE_MAX);
    router->tracking->has_prefix_size[prefix.size] = true;
    router_subscriptions_add(&router->tracked, &connection->tracker.keys, ROUTER_PATTERN, prefix);
}

/* ---- Messages ---- */

static uint64_t name_bit(struct base_bytes name)
{
    return UINT64_C(1) << base_hash(name) % 64;
}

static uint64_t filter_of(struct base_bytes name)
{
    uint64_t hash = base_hash(name);
    return UINT64_C(1) << hash % 64 | UINT64_C(1) << (hash >> 6) % 64 |
           UINT64_C(1) << (hash >> 12) % 64;
}

static bool is_told(const struct router *router, const struct router_connection *connection,
                    const struct invalidation *what, size_t i)
{
    return what->database == NULL ||
           router->tracking->may_read(router, connection, *what->database, what->names[i]);
}

/* Makes tracking->message for `connection`, in the protocol of `receiver`. False: there is nothing to tell. */
static bool message_make(struct router *router, const struct router_connection *connection,
                         const struct router_connection *receiver, const struct invalidation *what)
{
    struct base_builder *out = &router->tracking->message;
    size_t count = 0;
    for (size_t i = 0; i < what->count; i++)
        count += is_told(router, connection, what, i);
    base_builder_clear(out);
    if ((what->names != NULL && count == 0) ||
        !router_push_begin_invalidation(receiver, connection->tracker.redirect_id != 0, out))
        return false;
    if (what->names == NULL)
        router_reply_null(out, receiver->protocol);
    else
        router_reply_array(out, count);
    for (size_t i = 0; i < what->count; i++) {
        if (is_told(router, connection, what, i))
            router_reply_bulk(out, what->names[i]);
    }
    return true;
}

/* Sends tracking->message behind the reply of the call, or at once if that is NULL. */
static void message_send(struct router *router, struct router_connection *receiver,
                         struct router_call *behind)
{
    struct base_bytes message = base_builder_bytes(&router->tracking->message);
    if (!router_push_fits(router, receiver, message.size))
        return;
    router->stats.invalidations++;
    base_builder_append(behind != NULL ? &behind->pushes : &receiver->output, message);
    if (behind != NULL)
        router_call_held(behind);
    router_memory_count(router, receiver);
}

static void redirect_break(struct router *router, struct router_connection *connection)
{
    struct base_builder *out = &router->tracking->message;
    connection->tracker.is_broken = true;
    if (connection->protocol != ROUTER_PROTOCOL_3)
        return;
    base_builder_clear(out);
    router_reply_push(out, connection->protocol, 2);
    router_reply_bulk_text(out, "tracking-redir-broken");
    router_reply_integer(out, (int64_t)connection->tracker.redirect_id);
    message_send(router, connection, NULL);
}

/* Returns the connection that gets the client's invalidations. NULL: it has gone, and the client was told so. */
static struct router_connection *receiver_of(struct router *router,
                                             struct router_connection *connection)
{
    const struct router_tracker *tracker = &connection->tracker;
    TORC_ASSERT(!tracker->is_remote);
    if (tracker->redirect_id == 0)
        return connection;
    struct router_connection *receiver = router->slots[tracker->redirect_slot];
    if (receiver != NULL && receiver->id == tracker->redirect_id &&
        receiver->state == ROUTER_CONNECTION_OPEN)
        return receiver;
    redirect_break(router, connection);
    return NULL;
}

/* For a REDIRECT to a client of another router. */
static void forward(struct router *router, struct router_connection *connection,
                    const struct invalidation *what)
{
    struct base_builder *out = &router->tracking->message;
    base_builder_clear(out);
    for (size_t i = 0; i < what->count; i++) {
        if (is_told(router, connection, what, i))
            router_remote_word_append(out, what->names[i]);
    }
    const struct base_bytes words = base_builder_bytes(out);
    if ((what->names == NULL || words.size > 0) &&
        !router_forwarding_send(router, connection->tracker.redirect_id,
                                what->names != NULL ? &words : NULL))
        redirect_break(router, connection);
}

/* Whether a reply that the client has not got yet may have the old value of such a key. */
static bool races_with_read(const struct router_connection *connection,
                            const struct invalidation *what)
{
    uint64_t bits = what->names == NULL ? UINT64_MAX : 0;
    for (size_t i = 0; i < what->count && connection->tracked_call != NULL; i++)
        bits |= name_bit(what->names[i]);
    return connection->tracked_call != NULL && (connection->tracked_bits & bits) != 0;
}

/* Whether NOLOOP hides the change. */
static bool skips(const struct router_connection *connection, const struct invalidation *what)
{
    return what->origin != NULL && what->origin->connection == connection &&
           connection->tracker.skips_own && !what->origin->is_shared;
}

static bool receives_itself(const struct router_connection *connection)
{
    const struct router_tracker *tracker = &connection->tracker;
    return tracker->redirect_id == 0 ||
           (!tracker->is_remote && tracker->redirect_id == connection->id);
}

/* Repeats the invalidation of one key, or of all, behind the reads before tracked_call. That call may take seconds, and
 * the client would keep their old values meanwhile. */
static void follow_earlier_reads(struct router *router, struct router_connection *connection,
                                 const struct invalidation *what)
{
    uint64_t filter = what->names == NULL ? 0 : filter_of(what->names[0]);
    for (struct router_call *at = connection->first_call; at != connection->tracked_call;
         at = at->next) {
        if (at->tracked_filter != 0 && (at->tracked_filter & filter) == filter &&
            message_make(router, connection, connection, what))
            message_send(router, connection, at);
    }
}

/* Tells the client at once, and again behind its last read if the reply to a read may have an old value. Returns true if
 * the client has now forgotten the keys, or will. */
static bool tell(struct router *router, struct router_connection *connection,
                 const struct invalidation *what)
{
    bool is_own = what->origin != NULL && what->origin->connection == connection;
    bool races = races_with_read(connection, what);
    if (connection->tracker.is_remote) {
        forward(router, connection, what);
        return !races;
    }
    struct router_connection *receiver = receiver_of(router, connection);
    if (receiver == NULL || !message_make(router, connection, receiver, what))
        return true;
    /* Redis tells a client of its own write behind the reply. */
    struct router_call *behind = is_own && receiver == connection ? what->origin : NULL;
    message_send(router, receiver, behind);
    if (races && receiver == connection && connection->tracked_call != behind &&
        !TORC_MUTANT(INVALIDATION_OVERTAKES))
        message_send(router, receiver, connection->tracked_call);
    return !races || receiver == connection;
}

/* The same, but also behind each earlier read of these keys. */
static bool invalidate(struct router *router, struct router_connection *connection,
                       const struct invalidation *what)
{
    if (skips(connection, what))
        return false;
    bool forgets = tell(router, connection, what);
    if (connection->tracked_call == NULL || connection->tracked_call == connection->first_call ||
        !receives_itself(connection) || TORC_MUTANT(INVALIDATION_OVERTAKES))
        return forgets;
    if (what->names == NULL)
        follow_earlier_reads(router, connection, what);
    for (size_t i = 0; i < what->count; i++) {
        const struct invalidation one = {&what->names[i], 1, NULL, what->database};
        if (races_with_read(connection, &one))
            follow_earlier_reads(router, connection, &one);
    }
    return forgets;
}

/* ---- Reads ---- */

void router_tracking_read(struct router *router, struct router_call *call, struct base_bytes name)
{
    struct router_connection *connection = call->connection;
    if (!connection->tracker.is_on)
        return;
    /* A script names its keys late. The last call is behind it in any case. */
    connection->tracked_bits =
        (connection->tracked_call != NULL ? connection->tracked_bits : 0) | name_bit(name);
    connection->tracked_call = connection->last_call;
    call->tracked_filter |= filter_of(name);
    if (!connection->tracker.is_broadcast)
        router_subscriptions_add(&router->tracked, &connection->tracker.keys, ROUTER_CHANNEL, name);
}

void router_tracking_has_read(struct router *router, struct router_call *call,
                              struct base_bytes name, uint64_t read_us)
{
    struct router_tracking *tracking = router->tracking;
    struct router_connection *connection = call->connection;
    if (!connection->tracker.is_on)
        return;
    router_tracking_read(router, call, name);
    bool may_have_changed = tracking->forgot_us >= read_us ||
                            (tracking->changed_us != NULL &&
                             tracking->changed_us[base_hash(name) % CHANGE_SLOTS] >= read_us);
    if (!may_have_changed || TORC_MUTANT(SCRIPT_TRACKS_LATE))
        return;
    const struct invalidation what = {.names = &name, .count = 1};
    if (connection->tracker.is_remote) {
        forward(router, connection, &what);
        return;
    }
    struct router_connection *receiver = receiver_of(router, connection);
    if (receiver != NULL && message_make(router, connection, receiver, &what))
        message_send(router, receiver, receiver == connection ? call : NULL);
}

/* ---- Changes ---- */

static void key_invalidate(struct router *router, struct base_bytes name,
                           struct router_call *origin)
{
    const struct router_topic *key =
        router_subscriptions_find(&router->tracked, ROUTER_CHANNEL, name);
    /* The last removal frees the key. */
    for (struct router_link *at = key != NULL ? key->subscribers.first : NULL, *next; at != NULL;
         at = next) {
        struct router_subscriber *subscriber = at->item;
        next = at->next;
        if (invalidate(router, subscriber->connection,
                       &(struct invalidation){.names = &name, .count = 1, .origin = origin}))
            router_subscriptions_remove(&router->tracked, subscriber, ROUTER_CHANNEL, name);
    }
}

/* Gets the next changed key, and the command that has changed it. *origin carries over from call to call. */
static bool key_next(const struct router *router, struct base_bytes *rest,
                     struct router_call **origin, uint8_t *ret_database,
                     struct base_bytes *ret_name, struct router_call **ret_origin)
{
    for (struct wire_change change; wire_change_next(rest, &change);) {
        if (change.kind == WIRE_CHANGE_ORIGIN)
            *origin = change.a == router->config.courier.client.low
                          ? router_courier_writer(router->courier, change.b)
                          : NULL;
        if (change.name.size == 0)
            continue;
        *ret_database = change.database;
        *ret_name = router_key_given(change.name);
        *ret_origin = change.kind == WIRE_CHANGE_WRITTEN ? *origin : NULL;
        /* Only a client that tracks keys cares which write is its own. */
        if (*ret_origin != NULL &&
            ((*ret_origin)->connection == NULL || !(*ret_origin)->connection->tracker.is_on))
            *ret_origin = NULL;
        return true;
    }
    return false;
}

static void names_send(struct router *router, const struct router_topic *prefix, uint8_t database,
                       struct router_call *origin)
{
    struct router_tracking *tracking = router->tracking;
    const struct invalidation what = {tracking->names, tracking->name_count, origin, &database};
    for (const struct router_link *at = what.count > 0 ? prefix->subscribers.first : NULL;
         at != NULL; at = at->next)
        (void)invalidate(router, ((const struct router_subscriber *)at->item)->connection, &what);
    tracking->name_count = 0;
}

/* Keys that follow each other share a message, if they have the same prefix of this size, database and origin. */
static void prefixes_invalidate(struct router *router, struct base_bytes changes, size_t size)
{
    struct router_tracking *tracking = router->tracking;
    const struct router_topic *shared = NULL;
    struct router_call *last = NULL, *origin, *shared_origin = NULL;
    uint8_t database, shared_database = 0;
    for (struct base_bytes name; key_next(router, &changes, &last, &database, &name, &origin);) {
        const struct router_topic *prefix =
            name.size < size ? NULL
                             : router_subscriptions_find(&router->tracked, ROUTER_PATTERN,
                                                         base_bytes_of(name.data, size));
        if (prefix == NULL)
            continue;
        if (prefix != shared || database != shared_database || origin != shared_origin)
            names_send(router, shared, shared_database, shared_origin);
        shared = prefix;
        shared_database = database;
        shared_origin = origin;
        tracking->names =
            base_array_reserve(tracking->allocator, tracking->names, &tracking->name_capacity,
                               tracking->name_count + 1, sizeof(*tracking->names));
        tracking->names[tracking->name_count++] = name;
    }
    names_send(router, shared, shared_database, shared_origin);
}

void router_tracking_take(struct router *router, struct base_bytes changes)
{
    struct router_tracking *tracking = router->tracking;
    struct router_call *last = NULL, *origin;
    struct base_bytes rest = changes, name;
    size_t longest = 0;
    uint8_t database;
    if (router->tracker_count == 0)
        return;
    if (tracking->changed_us == NULL)
        tracking->changed_us =
            base_alloc_zero(tracking->allocator, CHANGE_SLOTS * sizeof(uint64_t));
    while (key_next(router, &rest, &last, &database, &name, &origin)) {
        tracking->changed_us[base_hash(name) % CHANGE_SLOTS] = router->now_us;
        longest = name.size > longest ? name.size : longest;
        key_invalidate(router, name, origin);
    }
    for (size_t size = 0; size <= longest && size <= ROUTER_PREFIX_SIZE_MAX &&
                          router->tracked.topics[ROUTER_PATTERN].count > 0;
         size++) {
        if (tracking->has_prefix_size[size])
            prefixes_invalidate(router, changes, size);
    }
}

/* At a null invalidation, node-redis loses track of the reads whose replies it has not handled yet. It still stores
 * those replies, which may then stay for ever. So it gets the names of all its keys instead. Other clients do not,
 * because redis-py searches its whole cache for each name. */
static bool needs_names(const struct router_connection *connection)
{
    static const char library[] = "node-redis";
    return connection->lib_name.size >= sizeof(library) - 1 &&
           memcmp(connection->lib_name.data, library, sizeof(library) - 1) == 0 &&
           !connection->tracker.is_broadcast && receives_itself(connection);
}

/* Names all keys of the client, or those that a read in flight may have. */
static void keys_name(struct router *router, struct router_connection *connection, bool names_all)
{
    struct base_bytes names[NAMES_PER_MESSAGE];
    struct invalidation what = {.names = names};
    for (const struct router_link *at = connection->tracker.keys.topics[ROUTER_CHANNEL].first;
         at != NULL && (names_all || connection->tracked_call != NULL); at = at->next) {
        const struct base_bytes *name = &((const struct router_topic *)at->item)->name;
        if (names_all ||
            races_with_read(connection, &(struct invalidation){.names = name, .count = 1}))
            names[what.count++] = *name;
        if (what.count == NAMES_PER_MESSAGE || (what.count > 0 && at->next == NULL)) {
            (void)tell(router, connection, &what);
            what.count = 0;
        }
    }
}

/* A client that has nothing to forget gets no message. */
void router_tracking_forget(struct router *router)
{
    router->tracking->forgot_us = router->now_us;
    for (struct router_connection *at = router->connections;
         at != NULL && router->tracker_count > 0; at = at->next) {
        struct router_subscriber *keys = &at->tracker.keys;
        bool names_all = needs_names(at);
        /* The reads in flight are named in any case, since node-redis can hide its name. */
        keys_name(router, at, names_all);
        if (router_subscriber_count(keys) > 0 &&
            (names_all || invalidate(router, at, &(struct invalidation){0})) &&
            !at->tracker.is_broadcast)
            router_subscriptions_end(&router->tracked, keys);
    }
}

void router_tracking_trim(struct router *router)
{
    struct router_subscriptions *tracked = &router->tracked;
    const struct router_list *keys = &tracked->topics[ROUTER_CHANNEL];
    uint32_t count_max = router->config.tracked_keys_max;
    while (keys->count > 0 && ((count_max != 0 && keys->count > count_max) ||
                               tracked->size > router->config.clients_size_max / TRACKED_SHARE)) {
        const struct router_topic *key = keys->first->item;
        struct router_subscriber *subscriber = key->subscribers.first->item;
        (void)invalidate(router, subscriber->connection,
                         &(struct invalidation){.names = &key->name, .count = 1});
        router_subscriptions_remove(tracked, subscriber, ROUTER_CHANNEL, key->name);
    }
}

void router_tracking_check(const struct router *router)
{
    uint32_t count = 0;
    for (const struct router_connection *at = router->connections; at != NULL; at = at->next) {
        const struct router_tracker *tracker = &at->tracker;
        const struct router_call *call = at->first_call;
        count += tracker->is_on;
        TORC_ASSERT(tracker->is_on || router_subscriber_count(&tracker->keys) == 0);
        TORC_ASSERT(
            tracker->keys.topics[tracker->is_broadcast ? ROUTER_CHANNEL : ROUTER_PATTERN].count ==
            0);
        /* An invalidation behind any other call would never reach the client. */
        while (call != NULL && call != at->tracked_call)
            call = call->next;
        TORC_ASSERT(call == at->tracked_call);
    }
    TORC_ASSERT(count == router->tracker_count);
    TORC_ASSERT(count > 0 || router->tracked.topics[ROUTER_CHANNEL].count == 0);
    TORC_ASSERT(router->tracking->name_count == 0);
}
