#include "shard/snapshot/audit.h"

#include "tests/unit/shard/snapshot/fixture.h"

/* Returns the hash of the result, or 0 for damage. */
static uint64_t audit_source(void)
{
    struct base_bytes result;
    enum torc_status status;
    struct snapshot_audit *audit = snapshot_audit_new(allocator, source, GROUP, VNODE_BITS);
    while ((status = snapshot_audit_step(audit, &result)) == TORC_BUSY)
        continue;
    uint64_t hash = status == TORC_OK ? base_hash(result) : 0;
    snapshot_audit_free(audit);
    return hash;
}

/* Without sums a lost row changes the result. With sums it is damage. */
Test(snapshot_audit, a_lost_row_of_any_kind_shows)
{
    for (const char *space = "deg"; *space != '\0'; space++) {
        open_stores();
        uint64_t whole = audit_source();
        lose_first_row(*space);
        uint64_t holed = audit_source();
        cr_assert(whole != 0 && holed != 0 && holed != whole);
        add_sums();
        cr_assert_eq(audit_source(), holed);
        lose_first_row(*space);
        cr_assert_eq(audit_source(), 0);
        close_stores();
    }
}
