#include "admin/services/follow/sweep.h"

#include <string.h>

#include <criterion/criterion.h>

#include "lib/base/slice.h"

/* This file plays the cluster, in the place of site.c and libtorc. Each database has the keys a, b and x. */
static char done[64];

const struct torc_value *torc_reply_value(const struct torc_reply *reply)
{
    static struct torc_value names[3], page[2], value = {.items = page, .count = 2};
    (void)reply;
    for (size_t i = 0; i < 3; i++)
        names[i].bytes = torc_bytes(&"abx"[i], 1);
    page[0].bytes = torc_bytes("0", 1);
    page[1] = (struct torc_value){.items = names, .count = 3};
    return &value;
}

void torc_reply_free(struct torc_reply *reply)
{
    (void)reply;
}

bool admin_follow_site_count_keys(struct admin_follow_site *site, uint64_t *ret_count)
{
    (void)site;
    *ret_count = 6;
    return true;
}

enum admin_follow_outcome admin_follow_site_run(struct admin_follow_site *site, uint32_t database,
                                                const struct base_bytes *words, size_t count,
                                                struct torc_reply **ret_reply)
{
    (void)site, (void)database, (void)count;
    if (ret_reply != NULL)
        *ret_reply = NULL;
    else
        memcpy(done, words[0].data, words[0].size);
    return ADMIN_FOLLOW_DONE;
}

/* Notes the words of one byte: the databases and the keys. */
enum admin_follow_outcome admin_follow_site_commit(struct admin_follow_site *site,
                                                   struct base_bytes resp,
                                                   const struct admin_follow_position *next)
{
    (void)site, (void)next;
    while (resp.size > 0) {
        const struct base_bytes line = base_slice_split(&resp, '\n');
        if (line.size == 2)
            done[strlen(done)] = (char)line.data[0];
    }
    return ADMIN_FOLLOW_DONE;
}

static void expect(struct admin_sweep sweep, const char *expected)
{
    static const struct admin_source_layout layout = {.count = 2, .owners[15495 /* of "a" */] = 1};
    static struct admin_follow_site site = {.position.exclusions = {sizeof("kx"), "kx"}};
    sweep.layout = &layout;
    memset(done, 0, sizeof(done));
    cr_assert_eq(admin_sweep_run(&site, &sweep), ADMIN_FOLLOW_DONE);
    cr_assert_str_eq(done, expected);
}

Test(sweep, deletes_only_excluded_keys_and_those_of_the_dropped_primaries)
{
    expect((struct admin_sweep){.drops = {false, false}}, "0x1x");
    expect((struct admin_sweep){.drops = {false, true}}, "0ax1ax");
    expect((struct admin_sweep){.drops = {true, false}, .has_database = true, .database = 1},
           "1bx");
    expect((struct admin_sweep){.drops = {true, true}}, "FLUSHALL");
}
