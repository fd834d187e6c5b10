#include "admin/data/history/extract/merge.h"

#include <criterion/criterion.h>

#include "tests/unit/admin/data/history/fixture.h"

TestSuite(admin_history_merge, .init = fixture_start, .fini = fixture_finish);

/* With gaps, late images and failed tries; with and without threads; in memory and through the sorter's files. */
Test(admin_history_merge, each_complete_point_has_the_keys_of_its_time)
{
    unsigned complete = 0, incomplete = 0;
    for (unsigned seed = 1; seed <= 12; seed++) {
        archive_begin(seed, seed % 3 == 0 ? 4 : 0);
        space.memory_max = seed % 4 == 0 ? 2000 : 1 << 20;
        steps(seed == 1 ? 430 : 60);
        for (uint64_t number = 1; number <= model.newest; number++) {
            complete += is_complete(number);
            incomplete += !is_complete(number);
            REQUIRE(!is_complete(number) || restore(number) == TORC_OK, "seed %u: %s", seed,
                    admin_history_reader_failure(reader));
        }
        require_sound();
    }
    cr_assert(complete > 500 && incomplete > 100, "%u, %u", complete, incomplete);
}
