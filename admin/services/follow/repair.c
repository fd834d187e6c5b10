/*
 * Compares the suspects (suspects.h) for `import --finish`, and fetches those that differ. The application waits
 * meanwhile, so the keys of a page share their round trips and their commit.
 */

#include "admin/cli/frame.h"
#include "admin/cli/interrupt.h"
#include "admin/cli/report.h"
#include "admin/data/source/keys.h"
#include "admin/services/follow/contents.h"
#include "admin/services/follow/effect.h"
#include "admin/services/follow/finish_int.h"
#include "admin/services/follow/scope.h"
#include "admin/services/follow/sweep.h"
#include "lib/base/assert.h"
#include "lib/base/deadline.h"
#include "lib/base/hlc.h"
#include "lib/base/key.h"
#include "lib/base/slice.h"

enum {
    PAGE_KEYS = 128,
    ROUND_ELEMENTS = 2000, /* The keys of a round share this number. */
    KEY_ELEMENTS = 500,
    ROUND_STRINGS_SIZE = 1 << 20, /* A round takes no further key beyond this size. */
    COMMIT_SIZE = 1 << 20,        /* A commit takes no further key beyond this size. */
    FAILURES_MAX = 30,
    NO_KEY = -2, /* PEXPIRETIME says so. */
};

/* The first two values say what is compared next. */
enum step { STEP_EXPIRY, STEP_CONTENTS, STEP_FETCH, STEP_DONE };
enum which_keys { ALL_KEYS, KEYS_THAT_THE_SOURCE_LACKS };

struct key {
    struct base_builder name;
    struct finish_primary *owner;
    enum which_keys which;
    enum step step;
    struct admin_contents contents;
    int64_t our_expiry, their_expiry;
};

struct repair {
    struct finish *finish;
    int code;
    bool has_advised;
    uint8_t database; /* All keys of the page are in this database. */
    struct key page[PAGE_KEYS];
    size_t count;
};

/* One read of each key that is at the same step. */
struct round {
    struct key *keys[PAGE_KEYS];
    size_t count;
    struct admin_follow_words reads[PAGE_KEYS];
};

/* After a save the whole comparison is repeated. */
static bool must_end(const struct repair *repair)
{
    return repair->code != 0 || repair->finish->has_saved || admin_is_interrupted();
}

static bool key_give_up(struct repair *repair, const struct key *key, const char *reason)
{
    repair->code =
        admin_finish_is_open(repair->finish)
            ? admin_fail(OPENED)
            : admin_fail("the key \"%s\" in database %u may come from a command with an undefined "
                         "result, and cannot be compared or fetched: %s. " CLOSED,
                         admin_source_show(base_builder_bytes(&key->name)).text, repair->database,
                         reason);
    return false;
}

static struct round round_of(struct repair *repair, enum step step)
{
    struct round round = {.count = 0};
    for (size_t i = 0; i < repair->count && !must_end(repair); i++) {
        if (repair->page[i].step == step)
            round.keys[round.count++] = &repair->page[i];
    }
    return round;
}

static bool database_select(struct repair *repair, const struct key *key)
{
    struct finish_primary *owner = key->owner;
    return admin_source_select(owner->link, repair->database, &owner->database) == TORC_OK ||
           key_give_up(repair, key, admin_source_link_error(owner->link).text);
}

static struct admin_follow_command command_of(const struct key *key, const char *command)
{
    return (struct admin_follow_command){{base_bytes_text(command), base_builder_bytes(&key->name)},
                                         2};
}

/* ---- Comparing ---- */

static enum step expiries_judge(const struct finish *finish, struct key *key)
{
    const int64_t ours = key->our_expiry;
    /* A paused source hides an expired key, but counts it, and sends no deletion. */
    bool is_hidden = finish->paused_ms != 0 && ours > 0 && (uint64_t)ours <= admin_unix_ms();
    if (key->their_expiry == NO_KEY)
        return ours == NO_KEY || is_hidden ? STEP_DONE : STEP_FETCH;
    if (key->which == KEYS_THAT_THE_SOURCE_LACKS)
        return STEP_DONE;
    /* A server without PEXPIRETIME tells no exact time, so the cluster's own time stands if there is one. */
    if (key->owner->first.is_before_7 && key->their_expiry >= 0)
        key->their_expiry =
            ours > 0
                ? ours
                : (int64_t)base_earlier(admin_unix_ms() + (uint64_t)key->their_expiry, INT64_MAX);
    /* The versions that note no suspects have also moved later expiries into the last second of the clock. */
    bool has_moved = finish->site.position.lacks_suspects && key->their_expiry > ours &&
                     ours / 1000 == (int64_t)(BASE_HLC_MS_MAX / 1000);
    return ours == key->their_expiry || has_moved ? STEP_CONTENTS : STEP_FETCH;
}

/* Returns the key's next step. `theirs` is NULL as for admin_contents_judge. */
static enum step replies_judge(const struct repair *repair, struct key *key,
                               const struct torc_value *ours,
                               const struct admin_source_reply *theirs)
{
    static const enum step steps[] = {[ADMIN_CONTENTS_OPEN] = STEP_CONTENTS,
                                      [ADMIN_CONTENTS_EQUAL] = STEP_DONE,
                                      [ADMIN_CONTENTS_DIFFERENT] = STEP_FETCH};
    if (key->step == STEP_CONTENTS)
        return steps[admin_contents_judge(&key->contents, ours, theirs)];
    TORC_ASSERT(theirs != NULL);
    key->our_expiry = ours->integer;
    key->their_expiry = theirs->number;
    return expiries_judge(repair->finish, key);
}

/* Also takes the replies behind an error, since the link may still have to end the pause. */
static void theirs_compare(struct repair *repair, const struct round *round,
                           struct finish_primary *owner, const struct torc_value *ours)
{
    for (size_t i = 0; i < round->count; i++) {
        const struct key *key = round->keys[i];
        if (key->owner != owner || !admin_contents_asks_source(&key->contents))
            continue;
        if (!database_select(repair, key))
            return;
        const struct admin_follow_command pttl = command_of(key, "PTTL");
        if (key->step == STEP_EXPIRY && owner->first.is_before_7)
            admin_source_send(owner->link, pttl.words, pttl.count);
        else
            admin_source_send(owner->link, round->reads[i].words, round->reads[i].count);
    }
    for (size_t i = 0; i < round->count; i++) {
        struct key *key = round->keys[i];
        struct admin_source_reply theirs;
        if (key->owner != owner)
            continue;
        enum torc_status status = admin_contents_asks_source(&key->contents)
                                      ? admin_source_receive(owner->link, &theirs)
                                      : TORC_UNSUPPORTED;
        if (status == TORC_OK || (status == TORC_UNSUPPORTED && key->step == STEP_CONTENTS))
            key->step =
                replies_judge(repair, key, &ours->items[i], status == TORC_OK ? &theirs : NULL);
        else if (status == TORC_CONDITION && key->step == STEP_CONTENTS)
            key->step = STEP_FETCH; /* XINFO fails if its key has just expired. */
        else if (repair->code == 0)
            (void)key_give_up(repair, key, admin_source_link_error(owner->link).text);
        if (status != TORC_OK && status != TORC_DENIED && status != TORC_UNSUPPORTED &&
            status != TORC_CONDITION)
            return;
    }
}

/* False: the cluster has not answered. Unless the repair has failed, a smaller round may pass. */
static bool round_run(struct repair *repair, const struct round *round, bool can_shrink)
{
    struct finish *finish = repair->finish;
    struct torc_reply *ours;
    enum admin_follow_outcome outcome = admin_follow_site_run_all(
        &finish->site, repair->database, round->reads, round->count, &ours);
    if (outcome == ADMIN_FOLLOW_REFUSED && can_shrink)
        return false;
    if (outcome != ADMIN_FOLLOW_DONE)
        return key_give_up(repair, round->keys[0], finish->site.trouble.text);
    TORC_ASSERT(torc_reply_value(ours)->count == round->count);
    for (size_t i = 0; i < finish->count && !must_end(repair); i++)
        theirs_compare(repair, round, &finish->primaries[i], torc_reply_value(ours));
    torc_reply_free(ours);
    return true;
}

static void expiries_compare(struct repair *repair)
{
    struct admin_follow_command reads[PAGE_KEYS];
    struct round round = round_of(repair, STEP_EXPIRY);
    for (size_t i = 0; i < round.count; i++) {
        reads[i] = command_of(round.keys[i], "PEXPIRETIME");
        round.reads[i] = (struct admin_follow_words){reads[i].words, reads[i].count};
    }
    if (round.count > 0)
        (void)round_run(repair, &round, false /* can_shrink */);
}

static void contents_compare(struct repair *repair)
{
    struct round round;
    for (size_t most = ROUND_ELEMENTS; (round = round_of(repair, STEP_CONTENTS)).count > 0;) {
        const size_t share = (most + round.count - 1) / round.count;
        const size_t elements = share < KEY_ELEMENTS ? share : KEY_ELEMENTS;
        size_t count = 0;
        for (uint64_t size = 0; count < round.count && count < most && size < ROUND_STRINGS_SIZE;
             count++) {
            round.reads[count] = admin_contents_ask(&round.keys[count]->contents, elements);
            size += round.keys[count]->contents.string_size;
        }
        round.count = count;
        if (!round_run(repair, &round, most > 1 /* can_shrink */))
            most /= 2;
    }
}

/* ---- Fetching ---- */

/* Writes the command that gives the cluster the source's key. */
static bool replacement_write(struct repair *repair, const struct key *key,
                              struct base_builder *out)
{
    struct admin_source_reply payload;
    const struct admin_follow_command dump = command_of(key, "DUMP"), del = command_of(key, "DEL");
    if (!database_select(repair, key))
        return false;
    if (admin_source_call(key->owner->link, dump.words, dump.count, &payload) != TORC_OK)
        return key_give_up(repair, key, admin_source_link_error(key->owner->link).text);
    const struct base_bytes restore[] = {
        base_bytes_text("RESTORE"),
        base_builder_bytes(&key->name),
        ADMIN_NUMBER_WORD(key->their_expiry > 0 ? key->their_expiry : 0),
        payload.text,
        base_bytes_text("REPLACE"),
        base_bytes_text("ABSTTL")};
    /* A paused source still counts a key that has expired since its expiry was read. So the cluster gets an expired key
     * too, which it counts until it opens. */
    const struct base_bytes expired[] = {base_bytes_text("SET"), base_builder_bytes(&key->name),
                                         base_bytes_text(""), base_bytes_text("PXAT"),
                                         base_bytes_text("1")};
    if (payload.type != ADMIN_SOURCE_NULL)
        admin_effect_write(restore, 6, out);
    else if (repair->finish->paused_ms != 0 && key->their_expiry > 0)
        admin_effect_write(expired, 5, out);
    else
        admin_effect_write(del.words, del.count, out);
    return true;
}

/*
 * The follower still runs, so the order matters. The position is read before the keys, and guards the commit: no key
 * can undo a later command of the stream. The source is found quiet after the keys were read: no key has an effect of a
 * command that the follower has yet to apply. Cuts the round to the keys that fit into the commit.
 */
static enum admin_follow_outcome fetch_try(struct repair *repair, struct round *round)
{
    struct finish *finish = repair->finish;
    struct base_builder resp = base_builder_empty(base_allocator_system());
    enum admin_follow_outcome outcome = ADMIN_FOLLOW_AGAIN;
    bool has_answered;
    repair->code = admin_finish_position_read(finish, &has_answered);
    if (repair->code != 0 || !has_answered)
        return outcome;
    admin_effect_write_select(repair->database, &resp);
    for (size_t i = 0; i < round->count && replacement_write(repair, round->keys[i], &resp); i++) {
        if (resp.size >= COMMIT_SIZE)
            round->count = i + 1;
    }
    if (repair->code == 0)
        repair->code = admin_finish_quiet_check(finish);
    if (!must_end(repair))
        outcome =
            admin_follow_site_commit(&finish->site, base_builder_bytes(&resp), NULL /* next */);
    base_builder_fini(&resp);
    return outcome;
}

static void pause_advise(struct repair *repair)
{
    if (!repair->has_advised && repair->finish->paused_ms == 0 && !must_end(repair))
        fputs("Fetching is slow while keys keep expiring in the source. You may interrupt this "
              "command and add --pause-writers 1h, which also holds expiries back.\n",
              stderr);
    repair->has_advised = true;
}

/* Halving finds the key that is refused, and lets a commit pass between two batches of the follower. */
static void page_fetch(struct repair *repair)
{
    struct admin_follow_site *site = &repair->finish->site;
    struct round round;
    for (size_t most = PAGE_KEYS, failures = 0; (round = round_of(repair, STEP_FETCH)).count > 0;) {
        round.count = round.count < most ? round.count : most;
        enum admin_follow_outcome outcome =
            admin_is_dry_run ? ADMIN_FOLLOW_DONE : fetch_try(repair, &round);
        bool is_done = outcome == ADMIN_FOLLOW_DONE;
        most = is_done ? 2 * round.count : (round.count + 1) / 2;
        failures = is_done ? 0 : failures + (round.count == 1);
        if (outcome == ADMIN_FOLLOW_AGAIN && failures > 1)
            pause_advise(repair);
        for (size_t i = 0; is_done && i < round.count; i++) {
            struct key *key = round.keys[i];
            key->step = STEP_DONE;
            repair->finish->fetched++;
            if (admin_is_dry_run)
                repair->finish->keys_planned +=
                    (key->our_expiry == NO_KEY) - (key->their_expiry == NO_KEY);
        }
        if (must_end(repair) || failures < (outcome == ADMIN_FOLLOW_AGAIN ? FAILURES_MAX : 1))
            continue;
        ADMIN_FAIL_INTO(&site->trouble, "%s%s", site->trouble.text,
                        outcome == ADMIN_FOLLOW_AGAIN
                            ? ". Run this command again; --pause-writers also holds expiries back"
                            : ". Delete or exclude the key, or run the follower with --restart");
        (void)key_give_up(repair, round.keys[0], site->trouble.text);
    }
}

/* ---- Pages ---- */

static void page_repair(struct repair *repair)
{
    expiries_compare(repair);
    contents_compare(repair);
    page_fetch(repair);
    while (repair->count > 0) {
        struct key *key = &repair->page[--repair->count];
        admin_contents_fini(&key->contents);
        base_builder_fini(&key->name);
    }
}

static void page_add(struct repair *repair, struct base_bytes name, enum which_keys which)
{
    struct finish *finish = repair->finish;
    const size_t owner = admin_scope_owner(&finish->layout, name);
    if (must_end(repair) || owner >= finish->count ||
        !admin_suspects_have(&finish->suspects, repair->database, name) ||
        admin_exclusions_have_key(&finish->site.position.exclusions, repair->database, name))
        return;
    struct key *key = &repair->page[repair->count++];
    *key = (struct key){.name = base_builder_empty(base_allocator_system()),
                        .owner = &finish->primaries[owner],
                        .which = which};
    base_builder_append(&key->name, name);
    admin_contents_init(&key->contents, base_allocator_system(), base_builder_bytes(&key->name));
    if (repair->count == PAGE_KEYS)
        page_repair(repair);
}

/* ---- All suspects ---- */

static enum torc_status their_key_repair(void *context, struct base_bytes name)
{
    page_add(context, name, ALL_KEYS);
    return must_end(context) ? TORC_CLOSED : TORC_OK;
}

static enum admin_follow_outcome our_keys_repair(void *context, const struct torc_value *names)
{
    for (size_t i = 0; i < names->count; i++)
        page_add(context, base_bytes_of(names->items[i].bytes.data, names->items[i].bytes.size),
                 KEYS_THAT_THE_SOURCE_LACKS);
    return must_end(context) ? ADMIN_FOLLOW_STOPPED : ADMIN_FOLLOW_DONE;
}

/* The walk has a link of its own, since a look may replace the primary's link. */
static void primary_search(struct repair *repair, const struct finish_primary *primary)
{
    struct admin_error error = {0};
    struct admin_source_link *link = NULL;
    uint32_t selected = 0;
    if (admin_source_link_open(&primary->source, -1 /* cancel_fd */, &error, &link) != TORC_OK)
        repair->code = admin_fail("%s. " CLOSED, error.text);
    else if ((admin_source_select(link, repair->database, &selected) != TORC_OK ||
              admin_source_keys_walk(link, their_key_repair, repair) != TORC_OK) &&
             !must_end(repair))
        repair->code = admin_fail("%s. " CLOSED, admin_source_link_error(link).text);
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
        repair->code = admin_fail("%s. " CLOSED, finish->site.trouble.text);
    page_repair(repair);
}

static bool may_have_run_undefined(struct finish_primary *primary)
{
    struct admin_source_reply reply;
    struct base_bytes name, value;
    if (admin_finish_ask(primary, &reply, "INFO commandstats") != TORC_OK)
        return true;
    while (admin_source_info_next(&reply.text, &name, &value)) {
        if (base_slice_skip(&name, "cmdstat_") && admin_scope_may_be_undefined(name))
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
        if (suspect.database != repair.database)
            page_repair(&repair);
        repair.database = suspect.database;
        if (!is_searched[suspect.database])
            page_add(&repair, suspect.name, ALL_KEYS);
    }
    page_repair(&repair);
    return repair.code == 0 && admin_is_interrupted() ? admin_fail("interrupted. " CLOSED)
                                                      : repair.code;
}
