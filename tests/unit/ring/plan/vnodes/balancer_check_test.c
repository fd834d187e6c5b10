#include "ring/plan/vnodes/balancer_check.h"

#include "tests/unit/ring/plan/vnodes/balancer_fixture.h"

/* Three shards with ten equal vnodes each, and a plan that moves vnodes 0 and 3 from shard 1 to shard 2. */
static void begin(void)
{
    ring_make(30, 3, 3);
    for (uint32_t v = 0; v < 30; v++) {
        size_set(v, 1000);
        targets[v] = vnodes[v].owner;
    }
    shards[1].weight = 2;
    targets[0] = targets[3] = 2;
    result = (struct ring_balance_result){.changes = 2, .bytes = 2000};
}

static void expect(const char *part)
{
    const char *flaw = ring_balance_flaw(base_allocator_system(), &request, targets, &result);
    if (part == NULL)
        cr_assert_null(flaw, "%s", flaw);
    else
        cr_assert(flaw != NULL && strstr(flaw, part) != NULL, "%s: %s", part,
                  flaw == NULL ? "no flaw" : flaw);
    begin();
}

Test(balancer_check, wrong_targets_are_found, .init = begin)
{
    expect(NULL);
    targets[0] = 9;
    expect("does not exist");
    vnodes[3].stays = true;
    expect("has to stay");
    shards[1].weight = 0;
    expect("moves to a shard with the weight 0");
    shards[2].weight = 0;
    result.stranded = 10;
    result.lacks_room = result.is_cut = true; /* Neither can be so. */
    expect("could leave");
}

Test(balancer_check, exceeded_limits_are_found, .init = begin)
{
    rooms[1] = 999;
    expect("no room for it");
    rooms[1] = 1999;
    expect("more than it has room for");
    rooms[1] = 2000;
    expect(NULL);
    rooms[1] = 2000;
    vnodes[2].target = targets[2] = 2; /* A move that is under way takes room too. */
    expect("more than it has room for");
    request.bytes_max = 1999;
    expect("more bytes");
    result.bytes++;
    expect("does not count");
}

Test(balancer_check, harmful_and_needless_moves_are_found, .init = begin)
{
    targets[0] = targets[3] = 3;
    expect("further above its share");
    shards[1].weight = 1;
    targets[3] = 1;
    targets[1] = 1;
    expect("every shard has its share");
}

/* Shard 3 had 1.33 shares, as much as any. With two more vnodes it has 1.6, also after doubling. */
Test(balancer_check, a_concession_has_limits, .init = begin)
{
    for (int is_load = 0; is_load <= 1; is_load++) {
        for (uint64_t size = 100; size <= 1000; size *= 10) {
            request.by_load = is_load;
            size_set(0, size);
            size_set(3, size);
            targets[0] = targets[3] = 3;
            result =
                (struct ring_balance_result){.changes = 2, .bytes = 2 * size, .concedes = true};
            expect(size == 100 ? NULL : "further above its share");
        }
    }
}
