#include "lib/base/wording.h"

#include <criterion/criterion.h>
#include <stdlib.h>

static void expect(const char *text, const char *wanted)
{
    char *worded = base_wording_for_operators(text);
    cr_expect_str_eq(worded, wanted);
    free(worded);
}

/* Sentences that nodes and the tool have written since the first release. */
Test(wording, groups_become_shards)
{
    expect("group 12 has no leader that serves; node 3, group 1: the group's id was given out",
           "shard 12 has no leader that serves; node 3, shard 1: the shard's id was given out");
    expect("more than 4096 groups were removed", "more than 4096 shards were removed");
    expect("group 3 has not confirmed it. The group", "shard 3 has not confirmed it. The shard");
    expect("the clock of its group is ahead, and would end keys of the other group.",
           "the clock of its shard is ahead, and would end keys of the other shard.");
    expect("`torc-admin replica replace GROUP NODE` gives",
           "`torc-admin replica replace SHARD NODE` gives");
}

/* The group with the map has one name. */
Test(wording, the_placement_group_is_shard_0)
{
    expect("the placement group has not taken it", "shard 0 has not taken it");
    expect("the map has no placement group", "the map has no shard 0");
    expect("the placement group (group 0) has no leader",
           "shard 0 (which keeps the cluster map) has no leader");
}

Test(wording, the_first_map_is_explained)
{
    expect("it has another first map by now", "it has another initial configuration by now");
}

/* An operator may have called a directory or a host "group". */
Test(wording, names_and_other_groups_stay)
{
    static const char *const texts[] = {
        "",
        "group",
        "group exists already",
        "cannot open /data/group 1: no room",
        "cannot open the group/state or the group.yaml",
        "the node at tcp://group.example.com:7380",
        "there is no process 'group 1'",
        "event=log_damaged group=3",
        "log is a group of settings, such as log.level",
        "the grouping",
    };
    for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++)
        expect(texts[i], texts[i]);
}
