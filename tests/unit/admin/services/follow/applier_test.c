/* This file plays the cluster, in the place of site.c. */
#include "admin/services/follow/applier.h"

#include "admin/cli/command.h"
#include "tests/unit/admin/services/follow/spooled.h"

#define INCR   "*2\r\n$4\r\nINCR\r\n$1\r\nn\r\n"
#define WRONG  "*2\r\n$4\r\nDECR\r\n$5\r\nwrong\r\n"
#define SWAPDB "*3\r\n$6\r\nSWAPDB\r\n$1\r\n0\r\n$1\r\n1\r\n"

static struct admin_follow_position stored = {
    .count = 1, .streams = {{.stage = ADMIN_FOLLOW_APPLYING, .offset = SNAPSHOT_OFFSET}}};
static struct admin_excluded excluded;
static struct admin_view view;
static const char *refusal = "ERR no number";
static enum libtorc_limit limit;
static uint64_t increments, swaps;
static bool loses_answers; /* Each write takes effect, and the applier does not hear of it. */

enum admin_follow_outcome admin_follow_site_read(struct admin_follow_site *site)
{
    site->position = stored;
    site->swaps = swaps;
    return ADMIN_FOLLOW_DONE;
}

enum admin_follow_outcome admin_follow_site_commit(struct admin_follow_site *site,
                                                   struct base_bytes resp,
                                                   const struct admin_follow_position *next)
{
    if (resp.size > 0 && memchr(resp.data, 'D', resp.size) != NULL) {
        snprintf(site->trouble.text, sizeof(site->trouble.text), "%s", refusal);
        site->limit = limit;
        return ADMIN_FOLLOW_REFUSED;
    }
    increments += resp.size / strlen(INCR);
    stored = *next;
    return loses_answers ? ADMIN_FOLLOW_AGAIN : admin_follow_site_read(site);
}

enum admin_follow_outcome admin_follow_site_run(struct admin_follow_site *site, uint32_t database,
                                                const struct base_bytes *words, size_t count,
                                                struct torc_reply **ret_reply)
{
    (void)site, (void)database, (void)words, (void)count, (void)ret_reply;
    swaps++;
    return loses_answers ? ADMIN_FOLLOW_AGAIN : ADMIN_FOLLOW_DONE;
}

bool admin_follow_site_count_keys(struct admin_follow_site *site, uint64_t *ret_count)
{
    (void)site;
    *ret_count = 0;
    return true;
}

static struct wire_reason reason; /* That of the last stop. */

/* Returns why the applier has stopped, or "". */
static const char *apply(const char *stream)
{
    static struct admin_follow_site site = {.view = &view};
    static struct admin_primaries source;
    struct admin_applier applier;
    enum admin_follow_outcome outcome = ADMIN_FOLLOW_AGAIN;
    spool(stream);
    source.layout.count = 1;
    source.replicas[0] = replica;
    admin_applier_init(&applier, (struct admin_applier_config){&site, &source, 0, &excluded});
    for (int i = 0; outcome != ADMIN_FOLLOW_STOPPED &&
                    stored.streams[0].offset < SNAPSHOT_OFFSET + strlen(stream);
         i++) {
        cr_assert_lt(i, 100);
        cr_assert(outcome == ADMIN_FOLLOW_DONE ||
                  admin_follow_site_read(&site) == ADMIN_FOLLOW_DONE);
        struct admin_follow_position next = site.position;
        outcome = admin_applier_step(&applier, &next);
    }
    admin_applier_fini(&applier);
    spool_remove();
    reason = site.trouble.reason;
    return outcome == ADMIN_FOLLOW_STOPPED ? site.trouble.text : "";
}

Test(applier, each_write_counts_once_if_all_answers_are_lost)
{
    loses_answers = true;
    cr_assert_str_eq(apply(INCR INCR SWAPDB INCR SWAPDB SWAPDB INCR), "");
    cr_assert(increments == 4 && swaps == 3 && stored.swaps == 3);
}

Test(applier, stops_right_before_a_command_that_fails)
{
    const char *trouble = apply(INCR INCR INCR INCR INCR WRONG INCR INCR);
    cr_assert_not_null(
        strstr(trouble, "DECR \"wrong\" in database 0 cannot be applied: ERR no number"));
    cr_assert(increments == 5 && stored.streams[0].offset == SNAPSHOT_OFFSET + 5 * strlen(INCR));
}

Test(applier, leaves_excluded_keys_out_and_stops_at_a_mix)
{
    cr_assert(admin_exclusions_add(&stored.exclusions, ADMIN_EXCLUDE_KEYS, "w*"));
    const char *trouble = apply(INCR WRONG INCR "*3\r\n$4\r\nCOPY\r\n$1\r\nw\r\n$1\r\nn\r\n" INCR);
    cr_assert_not_null(
        strstr(trouble, "COPY \"w\" in database 0, with the key \"n\", mixes excluded keys"));
    cr_assert(increments == 2 && excluded.listed_count == 1);
}

Test(applier, advises_raising_a_limit)
{
    limit = LIBTORC_KEY_LIMIT;
    const char *trouble = apply(WRONG);
    cr_assert_not_null(strstr(trouble, "Raise the limit"));
    admin_cluster_option_add("--key-file", "k"); /* As `status` has it. */
    cr_assert_not_null(strstr(admin_worded(reason).text,
                              ". Raise the limit with `torc-admin limits --key-file k`, and run"));
}

Test(applier, does_not_pass_on_advice_for_routers)
{
    limit = LIBTORC_TRANSACTION_LIMIT;
    cr_assert_not_null(strstr(apply(WRONG), "more than 256 MiB of data. To continue without"));
}

Test(applier, does_not_advise_raising_a_limit_at_its_maximum)
{
    view.map.limits.value_size_max = 14 << 20;
    limit = LIBTORC_VALUE_LIMIT;
    const char *trouble = apply(WRONG);
    cr_assert(strstr(trouble, "Raise") == NULL && strstr(trouble, "--exclude PATTERN") != NULL);
}

Test(applier, does_not_advise_raising_a_limit_that_cannot_reach_the_offset)
{
    limit = LIBTORC_VALUE_LIMIT;
    const char *trouble = apply("*4\r\n$6\r\nSETBIT\r\n$1\r\nD\r\n$9\r\n200000000\r\n$1\r\n1\r\n");
    cr_assert(strstr(trouble, "Raise") == NULL && strstr(trouble, "--exclude PATTERN") != NULL);
}

/* An undefined result may be empty in the cluster alone. The same error on another key still stops the applier. */
Test(applier, skips_a_command_that_fails_on_a_suspect)
{
    admin_suspects_add(&stored.suspects, 0, base_bytes_text("D"));
    refusal = "ERR no such key";
    const char *trouble =
        apply("*3\r\n$6\r\nRENAME\r\n$1\r\nD\r\n$2\r\nto\r\n" INCR INCR WRONG INCR);
    cr_assert_not_null(strstr(trouble, "DECR \"wrong\""));
    cr_assert(increments == 2 && admin_suspects_have(&stored.suspects, 0, base_bytes_text("to")));
}

/* `--finish` could not fetch that key either, and the operator would learn of it only while the application waits. */
Test(applier, stops_at_a_suspect_above_a_limit)
{
    admin_suspects_add_all(&stored.suspects);
    limit = LIBTORC_VALUE_LIMIT;
    cr_assert_not_null(strstr(apply(WRONG), "cannot be applied"));
}
