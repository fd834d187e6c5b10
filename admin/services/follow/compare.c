/*
 * The comparisons of `import --finish`. The cluster has all that the primaries had at the first looks.
 */
#include "admin/cli/frame.h"
#include "admin/cli/interrupt.h"
#include "admin/cli/report.h"
#include "admin/cli/wait.h"
#include "admin/data/source/keys.h"
#include "admin/services/follow/finish_int.h"
#include "lib/base/key.h"

enum { COUNT_PATIENCE_MS = 2000, COUNT_POLL_MS = 25 };

static int difference_report(struct finish *finish, const char *difference)
{
    if (admin_finish_is_open(finish))
        return admin_fail(OPENED);
    int code = admin_finish_quiet_check(finish);
    if (code != 0 || finish->has_saved)
        return code;
    return admin_fail("the two sides differ: %s. " CLOSED
                      ". A script that turns replication off can cause that. Run the follower with "
                      "--restart, which takes a new snapshot. Or accept the difference with %s",
                      difference, ADMIN_COMMAND("loading end"));
}

/* ---- Functions ---- */

static bool has_library(struct admin_source_reply libraries, struct base_bytes code)
{
    struct admin_source_reply library;
    while (admin_source_reply_next(&libraries, &library)) {
        if (base_bytes_equal(admin_source_reply_field(library, "library_code").text, code))
            return true;
    }
    return false;
}

static int libraries_list(struct finish_primary *primary, struct admin_source_reply *ret_reply)
{
    return admin_finish_ask(primary, ret_reply, "FUNCTION LIST WITHCODE") == TORC_OK
               ? 0
               : admin_fail("%s. " CLOSED, admin_source_link_error(primary->link).text);
}

/* The cluster has the functions of the first primary, so no other primary may have further ones. */
static int functions_compare(struct finish *finish)
{
    struct admin_source_reply taken = {.type = ADMIN_SOURCE_NULL}, others, library;
    for (size_t i = 1; i < finish->count; i++) {
        if (finish->primaries[i].first.libraries == 0)
            continue;
        int code =
            taken.type == ADMIN_SOURCE_NULL ? libraries_list(&finish->primaries[0], &taken) : 0;
        if (code != 0 || (code = libraries_list(&finish->primaries[i], &others)) != 0)
            return code;
        while (admin_source_reply_next(&others, &library)) {
            if (!has_library(taken, admin_source_reply_field(library, "library_code").text))
                return admin_fail(
                    "the library \"%s\" of %s is missing or different on %s, whose "
                    "functions the cluster has. Give both servers the same library "
                    "with FUNCTION LOAD REPLACE, and run this command again. " CLOSED,
                    admin_source_show(admin_source_reply_field(library, "library_name").text).text,
                    finish->primaries[i].source.name, finish->primaries[0].source.name);
        }
    }
    return 0;
}

/* ---- The numbers of keys ---- */

struct census {
    struct finish *finish;
    uint32_t database;
    uint64_t included;
};

static enum torc_status key_count(void *context, struct base_bytes name)
{
    struct census *census = context;
    if (admin_exclusions_have_key(&census->finish->site.position.exclusions, census->database,
                                  name))
        admin_excluded_add(&census->finish->excluded, census->database, name);
    else
        census->included++;
    return admin_is_interrupted() ? TORC_CLOSED : TORC_OK;
}

/* Only a walk over all names tells how many keys match a pattern. */
static int census_take(struct census *census, struct finish_primary *primary)
{
    for (census->database = 0; census->database < BASE_DATABASES_MAX; census->database++) {
        if (primary->first.keyspace.keys[census->database] > 0 &&
            (admin_source_select(primary->link, census->database, &primary->database) != TORC_OK ||
             admin_source_keys_walk(primary->link, key_count, census) != TORC_OK))
            return admin_fail("%s. " CLOSED, admin_is_interrupted()
                                                 ? "interrupted"
                                                 : admin_source_link_error(primary->link).text);
    }
    return 0;
}

/* The cluster's keys were counted after the first looks and before this call, and meanwhile the source can only have lost
 * keys. So the source's earlier and later numbers enclose the cluster's number. */
static int count_judge(struct finish *finish, bool *ret_fits, uint64_t *ret_theirs)
{
    struct census census = {.finish = finish};
    bool has_patterns =
        admin_exclusions_have_kind(&finish->site.position.exclusions, ADMIN_EXCLUDE_KEYS);
    uint64_t before = 0, after = 0, in_excluded_databases = 0, expired = 0, expiring = 0;
    int code = admin_finish_quiet_check(finish);
    finish->excluded = (struct admin_excluded){.count = 0};
    for (size_t i = 0; i < finish->count && code == 0; i++) {
        struct finish_primary *primary = &finish->primaries[i];
        before += primary->first.keyspace.key_count;
        after += primary->last.keyspace.key_count;
        in_excluded_databases += primary->last.keyspace.excluded_count;
        expired += primary->last.expired;
        expiring += primary->last.keyspace.expiring_count;
        code = has_patterns ? census_take(&census, primary) : 0;
    }
    finish->keys += (uint64_t)finish->keys_planned;
    *ret_theirs = has_patterns ? census.included : after;
    *ret_fits = finish->keys <= before && finish->excluded.count <= before - finish->keys &&
                finish->keys >= *ret_theirs;
    /* Without PSYNC, the cluster keeps an expired key of which no notification has told, and never gets one that the
     * source only hides. No client will see either. */
    if (!*ret_fits && finish->is_copied &&
        finish->keys + finish->excluded.count <= before + expired &&
        finish->keys + expiring >= *ret_theirs) {
        fprintf(stderr,
                "note: the cluster stores %s keys, and the source %s. Expired keys that only one "
                "side has removed can explain that difference.\n",
                admin_count(finish->keys).text, admin_count(*ret_theirs).text);
        *ret_fits = true;
        finish->keys = *ret_theirs;
    }
    finish->excluded.count += in_excluded_databases;
    return code;
}

static int counts_compare(struct finish *finish)
{
    struct admin_follow_site *site = &finish->site;
    bool fits = false;
    uint64_t source_keys = 0;
    int code;
    /* A shard applies a commit a little after its reply. */
    struct admin_wait wait = admin_wait_for(COUNT_PATIENCE_MS, COUNT_POLL_MS);
    do {
        if (!admin_follow_site_count_rows(site, &finish->keys))
            continue;
        finish->keys -= site->position.other_rows;
        if ((code = count_judge(finish, &fits, &source_keys)) != 0 || fits || finish->has_saved)
            return code;
    } while (admin_wait_next(&wait));
    fputs("The shards' counts of keys do not fit, so all keys are counted.\n", stderr);
    if (!admin_follow_site_count_keys(site, &finish->keys))
        return admin_fail("%s. " CLOSED, site->trouble.text);
    if ((code = count_judge(finish, &fits, &source_keys)) != 0 || fits)
        return code;
    struct admin_text text =
        admin_text("the cluster has %s keys, and the source %s", admin_count(finish->keys).text,
                   admin_count(source_keys).text);
    return difference_report(finish, text.text);
}

/* ---- The sample ---- */

static int keys_compare(struct finish *finish, const struct finish_primary *primary,
                        uint64_t all_keys)
{
    uint64_t sampled = 0;
    struct admin_follow_site *site = &finish->site;
    struct admin_source_link *link;
    /* The sample selects databases, so it has a link of its own. */
    enum torc_status status =
        admin_source_link_open(&primary->source, -1 /* cancel_fd */, &site->trouble, &link);
    if (status != TORC_OK)
        return admin_fail("%s. " CLOSED, site->trouble.text);
    /* A dry run has not replaced the suspects that differ. */
    const struct admin_sample_size size = {
        finish->wish->sample_keys, admin_is_interrupted,
        all_keys - primary->first.keyspace.key_count,
        admin_is_dry_run && finish->fetched > 0 ? &finish->suspects : NULL};
    status = admin_sample_compare(site, link, &primary->first.keyspace, size, &sampled);
    admin_source_link_close(link);
    if (status == TORC_CONDITION)
        return difference_report(finish, site->trouble.text);
    if (status == TORC_DENIED && size.keys != 0)
        return admin_fail("--sample needs a user of the source who may read all keys: ACL SETUSER "
                          "<user> ~* +@read +select. " CLOSED);
    if (status == TORC_DENIED) {
        fputs("warning: the source's user may not read all keys, so only their numbers are "
              "compared\n",
              stderr);
        sampled = 0;
    }
    finish->sampled += sampled;
    if (status != TORC_IO)
        return 0;
    return admin_finish_is_open(finish) ? admin_fail(OPENED)
                                        : admin_fail("%s. " CLOSED, site->trouble.text);
}

int admin_finish_compare(struct finish *finish)
{
    uint64_t all_keys = 0;
    int code = functions_compare(finish);
    if (code != 0 || (code = counts_compare(finish)) != 0)
        return code;
    if (finish->wish->sample_keys != 0)
        fputs("Comparing the sample...\n", stderr);
    finish->sampled = 0;
    for (size_t i = 0; i < finish->count; i++)
        all_keys += finish->primaries[i].first.keyspace.key_count;
    for (size_t i = 0; i < finish->count && code == 0; i++)
        code = keys_compare(finish, &finish->primaries[i], all_keys);
    return code;
}
