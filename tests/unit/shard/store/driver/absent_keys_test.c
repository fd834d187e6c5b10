#include "shard/store/driver/absent_keys.h"

#include <criterion/criterion.h>

static struct store_absent_keys absent;

static bool has(uint32_t number)
{
    return store_absent_keys_have(&absent, base_bytes_of(&number, sizeof(number)));
}

/* So many keys share places and tags. */
Test(store_absent_keys, no_key_is_known_that_was_not_added)
{
    enum { KEYS = 1 << 20 };
    for (uint32_t i = 0; i < KEYS; i++) {
        cr_assert_not(has(i));
        store_absent_keys_add(&absent, base_bytes_of(&i, sizeof(i)));
        cr_assert(has(i));
        if (i % 2 == 1)
            store_absent_keys_remove(&absent, base_bytes_of(&i, sizeof(i)));
    }
    for (uint32_t i = 1; i < KEYS; i += 2)
        cr_assert_not(has(i));
}

Test(store_absent_keys, long_keys_and_cleared_ones_are_unknown)
{
    static const uint8_t key[STORE_ABSENT_KEY_SIZE_MAX + 1];
    struct base_bytes longest = base_bytes_of(key, STORE_ABSENT_KEY_SIZE_MAX);
    store_absent_keys_add(&absent, base_bytes_of(key, sizeof(key)));
    store_absent_keys_add(&absent, longest);
    cr_assert_not(store_absent_keys_have(&absent, base_bytes_of(key, sizeof(key))));
    cr_assert(store_absent_keys_have(&absent, longest));
    store_absent_keys_clear(&absent);
    cr_assert_not(store_absent_keys_have(&absent, longest));
}
