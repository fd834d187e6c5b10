/*
 * router/command/local/caching -- the commands with which a connection asks for invalidations, or for replies from
 * the router's cache (docs/use/caches.md).
 */
#include <stdlib.h>

#include "lib/base/number.h"
#include "lib/base/word.h"
#include "router/cache/tracking.h"
#include "router/command/handlers.h"
#include "router/command/local/client_ids.h"
#include "router/command/local/local.h"
#include "router/resp/reply.h"

enum {
    PREFIXES_MAX = 1024, /* For one connection. */
    STALENESS_MS_MAX = 24 * 3600 * 1000,
};

/* ---- CLIENT READCACHE ---- */

void router_local_client_readcache(struct router_local *local)
{
    int64_t ms = 0;
    if (local->arg_count > 3) {
        router_local_fail_arity(local);
    } else if (local->arg_count == 2) {
        router_reply_integer(local->out, local->connection->staleness_ms);
    } else if (!base_word_is(local->args[2], "off") &&
               (!base_number_read(local->args[2], &ms) || ms < 0 || ms > STALENESS_MS_MAX)) {
        router_local_fail(local,
                          "ERR CLIENT READCACHE takes OFF, or how old a reply may be: a whole "
                          "number of milliseconds up to 86400000");
    } else {
        local->connection->staleness_ms = (uint32_t)ms;
        router_local_ok(local);
    }
}

/* ---- CLIENT TRACKING ---- */

bool router_command_is_tracked(const struct router_command *command)
{
    return (command->flags & ROUTER_FLAG_READONLY) != 0 && command->script == ROUTER_NO_SCRIPT;
}

void router_track_keys(struct router *router, struct router_call *call,
                       const struct router_command *command, const struct base_bytes *args,
                       size_t arg_count)
{
    struct router_key_words keys = router_command_keys(command, args, arg_count);
    for (size_t i = 0; i < keys.count && router_command_is_tracked(command); i++)
        router_tracking_read(router, call, args[router_key_word(keys, i)]);
}

static bool fail(struct router_local *local, const char *text)
{
    router_local_fail(local, text);
    return false;
}

static bool redirect_read(struct router_local *local, struct base_bytes word,
                          struct router_tracker *wanted)
{
    int64_t id;
    if (wanted->redirect_id != 0)
        return fail(local, "ERR A client can only redirect to a single other client");
    if (!base_number_read(word, &id))
        return fail(local, "ERR value is not an integer or out of range");
    const struct router_connection *at = router_connection_find(local->router, (uint64_t)id);
    const struct router_question *question = router_question_of(local->connection);
    const char *objection = router_client_ids_objection(local->router, local->connection,
                                                        local->args, local->arg_count);
    if (objection != NULL)
        return fail(local, objection);
    if (at == NULL && (question == NULL || question->count == 0))
        return fail(local, "ERR The client ID you want redirect to does not exist");
    wanted->redirect_id = (uint64_t)id;
    wanted->is_remote = at == NULL;
    wanted->redirect_slot = at != NULL ? at->slot : 0;
    return true;
}

/* Reads the options behind ON or OFF. False: the error was replied. */
static bool options_read(struct router_local *local, struct router_tracker *wanted,
                         size_t *ret_prefix_count)
{
    for (size_t i = 3; i < local->arg_count; i++) {
        struct base_bytes word = local->args[i];
        bool more = i + 1 < local->arg_count;
        if (more && base_word_is(word, "redirect")) {
            if (!redirect_read(local, local->args[++i], wanted))
                return false;
        } else if (more && base_word_is(word, "prefix")) {
            ++*ret_prefix_count;
            i++;
        } else if (base_word_is(word, "bcast")) {
            wanted->is_broadcast = true;
        } else if (base_word_is(word, "optin")) {
            wanted->opts_in = true;
        } else if (base_word_is(word, "optout")) {
            wanted->opts_out = true;
        } else if (base_word_is(word, "noloop")) {
            wanted->skips_own = true;
        } else {
            return fail(local, "ERR syntax error");
        }
    }
    return true;
}

/* Gets the next prefix among options that are right. *word starts as 3. */
static bool prefix_next(const struct router_local *local, size_t *word,
                        struct base_bytes *ret_prefix)
{
    while (*word < local->arg_count) {
        struct base_bytes option = local->args[(*word)++];
        *word += base_word_is(option, "redirect");
        if (base_word_is(option, "prefix")) {
            *ret_prefix = local->args[(*word)++];
            return true;
        }
    }
    return false;
}

static bool overlap(struct base_bytes prefix, struct base_bytes other)
{
    size_t size = prefix.size < other.size ? prefix.size : other.size;
    return base_bytes_equal(base_bytes_of(prefix.data, size), base_bytes_of(other.data, size));
}

struct placed_prefix {
    struct base_bytes bytes;
    size_t word; /* The one behind it in the command. SIZE_MAX: the client has it already. */
};

static int prefix_compare(const void *a, const void *b)
{
    return base_bytes_compare(((const struct placed_prefix *)a)->bytes,
                              ((const struct placed_prefix *)b)->bytes);
}

/* Returns the word behind the first of `count` given prefixes that overlaps with any other, or SIZE_MAX. In sorted order,
 * all that begin with a prefix follow it directly. */
static size_t first_overlap(const struct router_local *local, const struct router_list *known,
                            size_t count)
{
    size_t all = known->count + count, i = 0, first = SIZE_MAX;
    struct placed_prefix *list = base_alloc(local->router->allocator, all * sizeof(*list));
    struct base_bytes prefix;
    for (const struct router_link *at = known->first; at != NULL; at = at->next)
        list[i++] = (struct placed_prefix){((const struct router_topic *)at->item)->name, SIZE_MAX};
    for (size_t word = 3; prefix_next(local, &word, &prefix);)
        list[i++] = (struct placed_prefix){prefix, word};
    qsort(list, all, sizeof(*list), prefix_compare);
    for (const struct placed_prefix *root = list, *at = list + 1; at < list + all; at++) {
        if (!overlap(root->bytes, at->bytes)) {
            root = at;
            continue;
        }
        first = root->word < first ? root->word : first;
        first = at->word < first ? at->word : first;
    }
    base_free(local->router->allocator, list, all * sizeof(*list));
    return first;
}

/* Whether neither prefix begins with the other. Else the error was replied. */
static bool are_apart(struct router_local *local, struct base_bytes prefix, struct base_bytes other,
                      const char *which)
{
    if (!overlap(prefix, other))
        return true;
    struct base_builder *text = &local->router->scratch;
    text->size = 0;
    base_builder_text(text, "ERR Prefix '");
    base_builder_append(text, router_command_shown(prefix, ROUTER_PREFIX_SIZE_MAX));
    base_builder_format(text, "' overlaps with %s prefix '", which);
    base_builder_append(text, router_command_shown(other, ROUTER_PREFIX_SIZE_MAX));
    base_builder_text(text, "'. Prefixes for a single client must not overlap.");
    router_reply_error_bytes(local->out, base_builder_bytes(text));
    router_error_count(local->router, base_builder_bytes(text));
    return false;
}

static bool prefixes_fit(struct router_local *local, size_t count)
{
    const struct router_list *known = &local->connection->tracker.keys.topics[ROUTER_PATTERN];
    struct base_bytes prefix, other;
    if (known->count + count > PREFIXES_MAX)
        return fail(local, "ERR a client can track at most 1024 prefixes");
    size_t overlapping = count > 0 ? first_overlap(local, known, count) : SIZE_MAX;
    for (size_t word = 3; prefix_next(local, &word, &prefix);) {
        if (prefix.size > ROUTER_PREFIX_SIZE_MAX)
            return fail(local, "ERR a prefix has at most 1024 bytes");
        if (word != overlapping)
            continue;
        for (const struct router_link *at = known->first; at != NULL; at = at->next) {
            if (!are_apart(local, prefix, ((const struct router_topic *)at->item)->name,
                           "an existing"))
                return false;
        }
        for (size_t later = word; prefix_next(local, &later, &other);) {
            if (!are_apart(local, prefix, other, "another provided"))
                return false;
        }
    }
    return true;
}

/* NULL: the connection can track keys in this way. */
static const char *flaw_of(const struct router_local *local, const struct router_tracker *wanted,
                           size_t prefix_count)
{
    const struct router_tracker *now = &local->connection->tracker;
    if (!wanted->is_broadcast && prefix_count > 0)
        return "ERR PREFIX option requires BCAST mode to be enabled";
    if (now->is_on && now->is_broadcast != wanted->is_broadcast)
        return "ERR You can't switch BCAST mode on/off before disabling tracking for this client, "
               "and then re-enabling it with a different mode.";
    if (wanted->is_broadcast && (wanted->opts_in || wanted->opts_out))
        return "ERR OPTIN and OPTOUT are not compatible with BCAST";
    if (wanted->opts_in && wanted->opts_out)
        return "ERR You can't specify both OPTIN mode and OPTOUT mode";
    if ((wanted->opts_in && now->opts_out) || (wanted->opts_out && now->opts_in))
        return "ERR You can't switch OPTIN/OPTOUT mode before disabling tracking for this client, "
               "and then re-enabling it with a different mode.";
    if (router_courier_map(local->router->courier) == NULL)
        return "LOADING the router has not reached the cluster yet";
    return NULL;
}

static void tracking_begin(struct router_local *local, struct router_tracker wanted,
                           size_t prefix_count)
{
    struct router_connection *connection = local->connection;
    struct base_bytes prefix;
    local->router->tracker_count += !connection->tracker.is_on;
    wanted.is_on = true;
    wanted.keys = connection->tracker.keys;
    connection->tracker = wanted;
    if (wanted.is_broadcast && prefix_count == 0)
        router_tracking_add_prefix(local->router, connection, base_bytes_text(""));
    for (size_t word = 3; prefix_next(local, &word, &prefix);)
        router_tracking_add_prefix(local->router, connection, prefix);
}

void router_local_client_tracking(struct router_local *local)
{
    struct router_tracker wanted = {.is_on = false};
    size_t prefix_count = 0;
    if (!options_read(local, &wanted, &prefix_count))
        return;
    if (base_word_is(local->args[2], "off")) {
        router_tracker_end(local->router, local->connection);
        router_local_ok(local);
        return;
    }
    const char *flaw = base_word_is(local->args[2], "on") ? flaw_of(local, &wanted, prefix_count)
                                                          : "ERR syntax error";
    if (flaw != NULL) {
        router_local_fail(local, flaw);
    } else if (prefixes_fit(local, prefix_count)) {
        tracking_begin(local, wanted, prefix_count);
        router_local_ok(local);
    }
}

void router_local_client_caching(struct router_local *local)
{
    struct router_tracker *tracker = &local->connection->tracker;
    bool yes = base_word_is(local->args[2], "yes");
    if (!tracker->is_on) {
        router_local_fail(local, "ERR CLIENT CACHING can be called only when the client is in "
                                 "tracking mode with OPTIN or OPTOUT mode enabled");
    } else if (!yes && !base_word_is(local->args[2], "no")) {
        router_local_fail(local, "ERR syntax error");
    } else if (yes && !tracker->opts_in) {
        router_local_fail(
            local, "ERR CLIENT CACHING YES is only valid when tracking is enabled in OPTIN mode.");
    } else if (!yes && !tracker->opts_out) {
        router_local_fail(
            local, "ERR CLIENT CACHING NO is only valid when tracking is enabled in OPTOUT mode.");
    } else {
        tracker->has_opted = true;
        router_local_ok(local);
    }
}

void router_local_client_getredir(struct router_local *local)
{
    router_reply_integer(local->out, router_tracker_redirect(&local->connection->tracker));
}

void router_local_client_trackinginfo(struct router_local *local)
{
    const struct router_tracker *tracker = &local->connection->tracker;
    const struct router_list *prefixes = &tracker->keys.topics[ROUTER_PATTERN];
    const struct {
        bool is_set;
        const char *name;
    } flags[] = {{true, tracker->is_on ? "on" : "off"},
                 {tracker->is_broadcast, "bcast"},
                 {tracker->opts_in, "optin"},
                 {tracker->opts_out, "optout"},
                 {tracker->has_opted, tracker->opts_in ? "caching-yes" : "caching-no"},
                 {tracker->skips_own, "noloop"},
                 {tracker->is_broken, "broken_redirect"}};
    struct base_builder *out = local->out;
    unsigned protocol = local->connection->protocol;
    size_t count = 0, all = sizeof(flags) / sizeof(flags[0]);
    for (size_t i = 0; i < all; i++)
        count += flags[i].is_set;
    router_reply_map(out, protocol, 3);
    router_reply_bulk_text(out, "flags");
    router_reply_set(out, protocol, count);
    for (size_t i = 0; i < all; i++) {
        if (flags[i].is_set)
            router_reply_bulk_text(out, flags[i].name);
    }
    router_reply_bulk_text(out, "redirect");
    router_reply_integer(out, router_tracker_redirect(tracker));
    router_reply_bulk_text(out, "prefixes");
    router_reply_array(out, prefixes->count);
    for (const struct router_link *at = prefixes->first; at != NULL; at = at->next)
        router_reply_bulk(out, ((const struct router_topic *)at->item)->name);
}
