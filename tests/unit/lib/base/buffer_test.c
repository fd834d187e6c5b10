#include "lib/base/buffer.h"

#include <criterion/criterion.h>
#include <signal.h>
#include <string.h>

#include "tests/lib/counting.h"

enum { HEADER = sizeof(struct base_buffer) };

/* A copy has its own bytes: changing the original does not change it. */
Test(buffer, copy_owns_its_bytes)
{
    struct counting counting;
    struct base_pool pool;
    base_pool_init(&pool, counting_init(&counting), 1000);
    char text[] = "entry";
    struct base_buffer *buffer = base_buffer_copy(&pool, base_bytes_text(text));
    memset(text, 'x', sizeof(text) - 1);
    cr_assert(base_bytes_equal(base_buffer_bytes(buffer), base_bytes_text("entry")));
    base_buffer_unref(buffer);
    base_pool_fini(&pool);
    counting_fini(&counting);
}

/* Releasing the last reference frees the memory. */
Test(buffer, last_reference_frees)
{
    struct counting counting;
    struct base_pool pool;
    base_pool_init(&pool, counting_init(&counting), 1000);
    struct base_buffer *buffer = base_buffer_new(&pool, 10);
    cr_assert_eq(base_buffer_ref(buffer), buffer);
    base_buffer_unref(buffer);
    cr_assert_eq(counting.blocks, 1);
    cr_assert_eq(pool.buffer_count, 1);
    base_buffer_unref(buffer);
    cr_assert_eq(counting.blocks, 0);
    cr_assert_eq(pool.bytes_used, 0);
    base_pool_fini(&pool);
}

/* The pool's bound includes headers and is exact. Freed buffers give their room back. */
Test(buffer, pool_is_bounded_to_the_byte)
{
    struct counting counting;
    struct base_pool pool;
    base_pool_init(&pool, counting_init(&counting), 2 * HEADER + 100);
    struct base_buffer *first = base_buffer_new(&pool, 60);
    cr_assert_not(base_pool_has_room(&pool, 41));
    cr_assert_null(base_buffer_new(&pool, 41));
    cr_assert(base_pool_has_room(&pool, 40));
    struct base_buffer *second = base_buffer_new(&pool, 40);
    cr_assert_not_null(second);
    cr_assert_null(base_buffer_new(&pool, 0));
    cr_assert_eq(pool.refused, 2);
    cr_assert_eq(counting.bytes_peak, 2 * HEADER + 100);
    base_buffer_unref(first);
    cr_assert(base_pool_has_room(&pool, 60));
    base_buffer_unref(second);
    base_pool_fini(&pool);
    counting_fini(&counting);
}

/* Sizes above 32 bits are refused, and so are sizes that overflow when the header is added. */
Test(buffer, huge_sizes_are_refused)
{
    struct base_pool pool;
    base_pool_init(&pool, base_allocator_system(), SIZE_MAX);
    cr_assert_not(base_pool_has_room(&pool, SIZE_MAX));
    cr_assert_not(base_pool_has_room(&pool, SIZE_MAX - HEADER + 1));
    cr_assert_not(base_pool_has_room(&pool, (size_t)UINT32_MAX + 1));
    cr_assert_null(base_buffer_new(&pool, SIZE_MAX));
    base_pool_fini(&pool);
}

/* A buffer may be empty. */
Test(buffer, empty_buffer_is_a_buffer)
{
    struct counting counting;
    struct base_pool pool;
    base_pool_init(&pool, counting_init(&counting), 1000);
    struct base_buffer *buffer = base_buffer_copy(&pool, base_bytes_of(NULL, 0));
    cr_assert_not_null(buffer);
    cr_assert_eq(buffer->size, 0);
    cr_assert_eq(pool.bytes_used, HEADER);
    base_buffer_unref(buffer);
    base_buffer_unref(NULL);
    base_pool_fini(&pool);
    counting_fini(&counting);
}

/* Ending a pool while a buffer is in use aborts. */
Test(buffer, pool_fini_asserts_on_a_leak, .signal = SIGABRT)
{
    struct counting counting;
    struct base_pool pool;
    base_pool_init(&pool, counting_init(&counting), 1000);
    base_buffer_new(&pool, 1);
    base_pool_fini(&pool);
}

/* A full pool takes what cannot wait, and has its old bound again once it has emptied. */
Test(buffer, an_overdraft_ends)
{
    static const uint8_t bytes[600];
    struct base_pool pool;
    struct base_buffer *buffers[5];
    base_pool_init(&pool, base_allocator_system(), 1000);
    for (size_t i = 0; i < 5; i++) {
        buffers[i] = base_buffer_copy_anyway(&pool, base_bytes_of(bytes, sizeof(bytes)));
        cr_assert_not_null(buffers[i]);
        cr_assert(base_pool_has_room(&pool, 500 - HEADER));
        cr_assert_not(base_pool_has_room(&pool, 501 - HEADER));
    }
    for (size_t i = 0; i < 5; i++) {
        cr_assert(base_pool_is_busy(&pool) && base_pool_is_crowded(&pool));
        base_buffer_unref(buffers[i]);
    }
    cr_assert_not(base_pool_is_busy(&pool) || base_pool_is_crowded(&pool));
    cr_assert_not(base_pool_has_room(&pool, 1000));
    base_pool_fini(&pool);
}
