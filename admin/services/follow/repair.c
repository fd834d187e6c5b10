/*
 * Compares the suspects (suspects.h) for `import --finish`, and fetches those that differ. Commands with an undefined
 * result make only lists and sorted sets, and no command copies elements from these into another type. So for other
 * types, only the type and the expiry can differ.
 */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "admin/cli/agree.h"
#include "admin/cli/interrupt.h"
#include "admin/cli/report.h"
#include "admin/data/source/keys.h"
#include "admin/services/follow/effect.h"
#include "admin/services/follow/finish_int.h"
#include "admin/services/follow/scope.h"
#include "admin/services/follow/sweep.h"
#include "lib/base/assert.h"
#include "lib/base/deadline.h"
#include "lib/base/key.h"
#include "lib/base/number.h"

enum { PAGE_ELEMENTS = 500, FETCHES_MAX = 30, NO_KEY = -2 /* PEXPIRETIME says so. */ };

struct repair {
    struct finish *finish;
    uint8_t database;
    int code;

    /* The key that is compared. */
    struct base_bytes name;
    struct finish_primary *owner;
    int64_t our_expiry, their_expiry;
};

/* After a save the whole comparison is repeated. */
static bool must_end(const struct repair *repair)
{
    return repair->code != 0 || repair->finish->has_saved || admin_is_interrupted();
}

static bool fail(struct repair *repair, const char *reason)
{
    char shown[ADMIN_SOURCE_SHOWN_SIZE];
    repair->code =
        admin_finish_is_open(repair->finish)
            ? admin_fail(OPENED)
            : admin_fail("the key \"%s\" in database %u comes from a command with an undefined "
                         "result, and cannot be compared or fetched: %s. " CLOSED,
                         admin_source_show(repair->name, shown), repair->database, reason);
    return false;
}

static bool theirs_get(struct repair *repair, const struct admin_follow_command *read,
                       struct admin_source_reply *ret_reply)
{
    struct finish_primary *owner = repair->owner;
    if (admin_source_select(owner->link, repair->database, &owner->database) == TORC_OK &&
        admin_source_call(owner->link, read->words, read->count, ret_reply) == TORC_OK)
        return true;
    (void)fail(repair, admin_source_link_error(owner->link));
    return false;
}

static struct admin_follow_command read_of(const struct repair *repair, const char *command)
{
    return (struct admin_follow_command){{base_bytes_text(command), repair->name}, 2};
}

/* Returns the cluster's reply, which the caller frees, or NULL after a failure. */
static struct torc_reply *both_get(struct repair *repair, struct admin_follow_command read,
                                   struct admin_source_reply *ret_theirs)
{
    struct admin_follow_site *site = &repair->finish->site;
    struct torc_reply *ours = NULL;
    struct admin_follow_command their_read = read;
    if (repair->owner->first.is_before_7 && admin_source_text_is(read.words[0], "PEXPIRETIME"))
        their_read = read_of(repair, "PTTL");
    if (theirs_get(repair, &their_read, ret_theirs) &&
        admin_follow_site_run(site, repair->database, read.words, read.count, &ours) !=
            ADMIN_FOLLOW_DONE)
        (void)fail(repair, site->trouble);
    return ours;
}

/* ---- Comparing one key ---- */

/* Takes the items off `theirs` that stand for `ours`. RESP3 nests a member with its score, and RESP2 does not. Servers
 * print a score in different ways, so scores are compared as numbers. */
static bool items_match(const struct torc_value *ours, struct admin_source_reply *theirs)
{
    char text[ADMIN_SOURCE_SHOWN_SIZE];
    struct admin_source_reply item;
    if (ours->kind != TORC_VALUE_ARRAY)
        return admin_source_reply_next(theirs, &item) &&
               (ours->kind == TORC_VALUE_DOUBLE
                    ? strtod(admin_source_show(item.text, text), NULL) == ours->real
                    : base_bytes_equal(item.text,
                                       base_bytes_of(ours->bytes.data, ours->bytes.size)));
    for (size_t i = 0; i < ours->count; i++) {
        if (!items_match(&ours->items[i], theirs))
            return false;
    }
    return true;
}

static bool elements_match(struct repair *repair, bool is_list)
{
    char first[BASE_NUMBER_SIZE_MAX], last[BASE_NUMBER_SIZE_MAX];
    bool match = true, has_more = true;
    for (int64_t at = 0; match && has_more && !must_end(repair); at += PAGE_ELEMENTS) {
        struct admin_source_reply theirs;
        struct admin_follow_command read = read_of(repair, is_list ? "LRANGE" : "ZRANGE");
        read.words[read.count++] = base_bytes_of(first, base_number_write(at, first));
        read.words[read.count++] =
            base_bytes_of(last, base_number_write(at + PAGE_ELEMENTS - 1, last));
        if (!is_list)
            read.words[read.count++] = base_bytes_text("WITHSCORES");
        struct torc_reply *ours = both_get(repair, read, &theirs);
        if (ours == NULL)
            return false;
        match = items_match(torc_reply_value(ours), &theirs) && theirs.number == 0;
        has_more = torc_reply_value(ours)->count == PAGE_ELEMENTS;
        torc_reply_free(ours);
    }
    return match;
}

static bool expiries_read(struct repair *repair)
{
    struct admin_source_reply theirs;
    bool is_relative = repair->owner->first.is_before_7;
    struct torc_reply *ours = both_get(repair, read_of(repair, "PEXPIRETIME"), &theirs);
    if (ours == NULL)
        return false;
    repair->our_expiry = torc_reply_value(ours)->integer;
    repair->their_expiry = theirs.number;
    torc_reply_free(ours);
    /* A server without PEXPIRETIME tells no exact time, so the cluster's own time stands if there is one. */
    if (is_relative && theirs.number >= 0)
        repair->their_expiry =
            repair->our_expiry > 0
                ? repair->our_expiry
                : (int64_t)base_earlier(admin_unix_ms() + (uint64_t)theirs.number, INT64_MAX);
    return true;
}

/* Needs the expiries. */
static bool key_matches(struct repair *repair)
{
    struct admin_source_reply theirs;
    /* A paused source hides an expired key, but counts it, and sends no deletion. */
    if (repair->their_expiry == NO_KEY)
        return repair->our_expiry == NO_KEY ||
               (repair->finish->paused_ms != 0 && repair->our_expiry > 0 &&
                (uint64_t)repair->our_expiry <= admin_unix_ms());
    if (repair->our_expiry != repair->their_expiry)
        return false;
    struct torc_reply *ours = both_get(repair, read_of(repair, "TYPE"), &theirs);
    if (ours == NULL)
        return false;
    const struct torc_bytes type = torc_reply_value(ours)->bytes;
    bool match = base_bytes_equal(theirs.text, base_bytes_of(type.data, type.size));
    bool is_list = admin_source_text_is(theirs.text, "list");
    torc_reply_free(ours);
    return match && ((!is_list && !admin_source_text_is(theirs.text, "zset")) ||
                     elements_match(repair, is_list));
}

/* ---- Fetching one key ---- */

/* Writes the commands that give the cluster the source's key. */
static bool replacement_write(struct repair *repair, struct base_builder *out)
{
    char time[BASE_NUMBER_SIZE_MAX];
    struct admin_source_reply payload;
    const struct admin_follow_command dump = read_of(repair, "DUMP"), del = read_of(repair, "DEL");
    if (!theirs_get(repair, &dump, &payload))
        return false;
    const struct base_bytes restore[] = {
        base_bytes_text("RESTORE"),
        repair->name,
        base_bytes_of(time,
                      base_number_write(repair->their_expiry > 0 ? repair->their_expiry : 0, time)),
        payload.text,
        base_bytes_text("REPLACE"),
        base_bytes_text("ABSTTL")};
    admin_effect_write_select(repair->database, out);
    if (payload.type == ADMIN_SOURCE_NULL)
        admin_effect_write(del.words, del.count, out);
    else
        admin_effect_write(restore, 6, out);
    return true;
}

/*
 * The follower still runs, so the order matters. The position is read before the key, and guards the commit: the key
 * cannot undo a later command of the stream. The source is found quiet after the key was read: the key has no effect of a
 * command that the follower has yet to apply.
 */
static enum admin_follow_outcome fetch_try(struct repair *repair)
{
    struct finish *finish = repair->finish;
    struct base_builder resp = base_builder_empty(base_allocator_system());
    enum admin_follow_outcome outcome = ADMIN_FOLLOW_AGAIN;
    bool has_answered;
    repair->code = admin_finish_position_read(finish, &has_answered);
    if (repair->code == 0 && has_answered && replacement_write(repair, &resp)) {
        repair->code = admin_finish_quiet_check(finish);
        if (!must_end(repair))
            outcome =
                admin_follow_site_commit(&finish->site, base_builder_bytes(&resp), NULL /* next */);
    }
    base_builder_fini(&resp);
    return outcome;
}

static void key_fetch(struct repair *repair)
{
    struct admin_follow_site *site = &repair->finish->site;
    enum admin_follow_outcome outcome = ADMIN_FOLLOW_AGAIN;
    for (int i = 0; i < FETCHES_MAX && outcome == ADMIN_FOLLOW_AGAIN && !must_end(repair); i++)
        outcome = fetch_try(repair);
    if (outcome == ADMIN_FOLLOW_DONE)
        repair->finish->fetched++;
    if (outcome == ADMIN_FOLLOW_DONE || must_end(repair))
        return;
    admin_text_add(site->trouble, sizeof(site->trouble), ". %s",
                   outcome == ADMIN_FOLLOW_AGAIN
                       ? "Run this command again; --pause-writers also holds expiries back"
                       : "Delete or exclude the key, or run the follower with --restart");
    (void)fail(repair, site->trouble);
}

enum which_keys { ALL_KEYS, KEYS_THAT_THE_SOURCE_LACKS };

static void key_repair(struct repair *repair, struct base_bytes name, enum which_keys which)
{
    struct finish *finish = repair->finish;
    const size_t owner = admin_scope_owner(&finish->layout, name);
    if (must_end(repair) || owner >= finish->count ||
        !admin_suspects_have(&finish->suspects, repair->database, name) ||
        admin_exclusions_have_key(&finish->site.position.exclusions, repair->database, name))
        return;
    repair->name = name;
    repair->owner = &finish->primaries[owner];
    if (!expiries_read(repair) ||
        (which == KEYS_THAT_THE_SOURCE_LACKS && repair->their_expiry != NO_KEY) ||
        key_matches(repair) || must_end(repair))
        return;
    if (admin_is_dry_run) {
        finish->fetched++;
        finish->keys_planned += (repair->our_expiry == NO_KEY) - (repair->their_expiry == NO_KEY);
    } else {
        key_fetch(repair);
    }
}

/* ---- All suspects ---- */

static enum torc_status their_key_repair(void *context, struct base_bytes name)
{
    key_repair(context, name, ALL_KEYS);
    return must_end(context) ? TORC_CLOSED : TORC_OK;
}

static enum admin_follow_outcome our_keys_repair(void *context, const struct torc_value *names)
{
    for (size_t i = 0; i < names->count; i++)
        key_repair(context, base_bytes_of(names->items[i].bytes.data, names->items[i].bytes.size),
                   KEYS_THAT_THE_SOURCE_LACKS);
    return must_end(context) ? ADMIN_FOLLOW_STOPPED : ADMIN_FOLLOW_DONE;
}

/* The walk has a link of its own, since a look may replace the primary's link. */
static void primary_search(struct repair *repair, const struct finish_primary *primary)
{
    char error[ADMIN_SOURCE_ERROR_SIZE];
    struct admin_source_link *link = NULL;
    uint32_t selected = 0;
    if (admin_source_link_open(&primary->source, -1 /* cancel_fd */, error, &link) != TORC_OK)
        repair->code = admin_fail("%s. " CLOSED, error);
    else if ((admin_source_select(link, repair->database, &selected) != TORC_OK ||
              admin_source_keys_walk(link, their_key_repair, repair) != TORC_OK) &&
             !must_end(repair))
        repair->code = admin_fail("%s. " CLOSED, admin_source_link_error(link));
    admin_source_link_close(link);
}

/* A key with a suspect prefix may exist on only one side, so both sides are searched. */
static void database_search(struct repair *repair)
{
    struct finish *finish = repair->finish;
    for (size_t i = 0; i < finish->count && !must_end(repair); i++) {
        if (finish->primaries[i].first.keyspace.keys[repair->database] > 0)
            primary_search(repair, &finish->primaries[i]);
    }
    if (!must_end(repair) &&
        admin_sweep_walk(&finish->site, repair->database, our_keys_repair, repair) !=
            ADMIN_FOLLOW_DONE &&
        !must_end(repair))
        repair->code = admin_fail("%s. " CLOSED, finish->site.trouble);
}

static bool may_have_run_undefined(struct finish_primary *primary)
{
    struct admin_source_reply reply;
    struct base_bytes name, value;
    if (admin_finish_ask(primary, &reply, "INFO commandstats") != TORC_OK)
        return true;
    while (admin_source_info_next(&reply.text, &name, &value)) {
        if (admin_source_text_skip(&name, "cmdstat_") && admin_scope_may_be_undefined(name))
            return true;
    }
    return false;
}

int admin_finish_repair(struct finish *finish)
{
    struct repair repair = {.finish = finish};
    struct admin_suspect suspect;
    bool is_searched[BASE_DATABASES_MAX] = {false}, has_told = false;
    TORC_ASSERT(finish->count > 0);
    finish->suspects = finish->site.position.suspects;
    finish->keys_planned = 0;
    if (admin_is_dry_run)
        finish->fetched = 0;
    if (finish->site.position.lacks_suspects && may_have_run_undefined(&finish->primaries[0]))
        admin_suspects_add_all(&finish->suspects);
    for (size_t at = 0; admin_suspects_next(&finish->suspects, &at, &suspect);) {
        if (!suspect.is_prefix || is_searched[suspect.database])
            continue;
        if (!has_told)
            fputs("Many keys may come from commands with an undefined result, so both sides are "
                  "searched for such keys.\n",
                  stderr);
        has_told = is_searched[suspect.database] = true;
        repair.database = suspect.database;
        database_search(&repair);
    }
    for (size_t at = 0; admin_suspects_next(&finish->suspects, &at, &suspect);) {
        repair.database = suspect.database;
        if (!is_searched[suspect.database])
            key_repair(&repair, suspect.name, ALL_KEYS);
    }
    return repair.code == 0 && admin_is_interrupted() ? admin_fail("interrupted. " CLOSED)
                                                      : repair.code;
}
