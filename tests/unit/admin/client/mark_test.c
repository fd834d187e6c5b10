#include "admin/client/mark.h"

#include <criterion/criterion.h>

#define TAKEN "2026-01-12T14:02:59Z"

static struct admin_mark round_trip(struct admin_mark mark, const char *stored)
{
    char source[CLUSTER_SOURCE_SIZE];
    admin_mark_encode(mark, source);
    cr_assert_str_eq(source, stored);
    cr_assert_eq(admin_mark_decode(stored).kind, mark.kind);
    return admin_mark_decode(stored);
}

/* A load that an earlier release has begun continues only if the source is the same, byte for byte. */
Test(mark, sources_are_those_of_earlier_releases)
{
    struct admin_mark mark = {ADMIN_MARK_BACKUP, .checksum = 0xab, .name = "07", .taken = TAKEN};
    cr_assert_eq(round_trip(mark, "backup 00000000000000ab of cluster 07 (taken " TAKEN ")").point,
                 0);
    mark.point = 12;
    mark = round_trip(mark, "backup 00000000000000ab of cluster 07 (taken " TAKEN ", point 12)");
    cr_assert(mark.point == 12 && mark.checksum == 0xab);
    round_trip((struct admin_mark){ADMIN_MARK_FILES, .checksum = 1, .file_count = 2},
               "RDB data 0000000000000001 (2 files)");
    mark = round_trip((struct admin_mark){ADMIN_MARK_SNAPSHOT, .name = "a, point 3"},
                      "RDB data of a, point 3");
    cr_assert_eq(mark.point, 0);
}

Test(mark, addresses_and_constants_have_kinds)
{
    cr_assert_eq(admin_mark_decode("redis://a:1").kind, ADMIN_MARK_FOLLOWER);
    cr_assert_eq(admin_mark_decode("rediss://a:1").kind, ADMIN_MARK_FOLLOWER);
    cr_assert_eq(admin_mark_decode("standby").kind, ADMIN_MARK_STANDBY);
    cr_assert_eq(admin_mark_decode("superseded by its standby").kind, ADMIN_MARK_SUPERSEDED);
}

Test(mark, an_unknown_source_is_a_restore_without_a_point)
{
    const struct admin_mark mark = admin_mark_decode("tape, point 3");
    cr_assert(mark.kind == ADMIN_MARK_BACKUP && mark.point == 0);
    cr_assert_str_eq(mark.command, "restore");
}
