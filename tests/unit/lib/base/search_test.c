#include "lib/base/search.h"

#include <criterion/criterion.h>

/* For each length of a list and each number, the search finds what a scan from the start finds. */
Test(search, finds_the_first_item_that_is_not_before)
{
    static const int list[] = {1, 3, 3, 3, 4, 7, 9, 9};
    for (size_t count = 0; count <= sizeof(list) / sizeof(list[0]); count++) {
        for (int wanted = 0; wanted <= 10; wanted++) {
            size_t expected = 0;
            while (expected < count && list[expected] < wanted)
                expected++;
            size_t found = BASE_LOWER_BOUND(i, count, list[i] < wanted);
            cr_assert_eq(found, expected, "%d among %zu items", wanted, count);
        }
    }
}
