#include "router/resp/empty_key.h"

#include <criterion/criterion.h>

Test(empty_key, only_the_empty_key_has_another_name)
{
    static const char *const keys[] = {"", "a", "torc:empty"};
    for (size_t i = 0; i < sizeof(keys) / sizeof(keys[0]); i++) {
        struct base_bytes key = base_bytes_text(keys[i]), stored = router_key_stored(key);
        cr_assert_gt(stored.size, 0);
        cr_assert_eq(base_bytes_equal(stored, key), key.size > 0);
        cr_assert(base_bytes_equal(router_key_given(stored), key));
    }
    /* Clusters have stored this name, so it must not change. */
    cr_assert(base_bytes_equal(router_key_stored(base_bytes_of(NULL, 0)),
                               base_bytes_of("<torc:empty>", 12)));
}
