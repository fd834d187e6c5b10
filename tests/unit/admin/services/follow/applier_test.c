/* This file plays the cluster, in the place of site.c. */
#include "admin/services/follow/applier.h"

#include "tests/unit/admin/services/follow/spooled.h"

#define INCR   "*2\r\n$4\r\nINCR\r\n$1\r\nn\r\n"
#define WRONG  "*2\r\n$4\r\nDECR\r\n$5\r\nwrong\r\n"
#define SWAPDB "*3\r\n$6\r\nSWAPDB\r\n$1\r\n0\r\n$1\r\n1\r\n"

static struct admin_follow_position stored = {.stage = ADMIN_FOLLOW_APPLYING,
                                              .offset = SNAPSHOT_OFFSET};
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
        snprintf(site->trouble, sizeof(site->trouble), "ERR no number");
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

/* Returns why the applier has stopped, or "". */
static const char *apply(const char *stream)
{
    static struct admin_follow_site site;
    struct admin_applier applier;
    enum admin_follow_outcome outcome = ADMIN_FOLLOW_AGAIN;
    spool(stream);
    admin_applier_init(&applier, &site, replica);
    for (int i = 0;
         outcome != ADMIN_FOLLOW_STOPPED && stored.offset < SNAPSHOT_OFFSET + strlen(stream); i++) {
        cr_assert_lt(i, 100);
        cr_assert(outcome == ADMIN_FOLLOW_DONE ||
                  admin_follow_site_read(&site) == ADMIN_FOLLOW_DONE);
        struct admin_follow_position next = site.position;
        outcome = admin_applier_step(&applier, &next);
    }
    admin_applier_fini(&applier);
    spool_remove();
    return outcome == ADMIN_FOLLOW_STOPPED ? site.trouble : "";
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
    cr_assert(increments == 5 && stored.offset == SNAPSHOT_OFFSET + 5 * strlen(INCR));
}
