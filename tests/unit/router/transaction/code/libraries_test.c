#include "router/transaction/code/libraries.h"

#include <criterion/criterion.h>

#include "router/rdb/library.h"
#include "tests/lib/counting.h"

/* An import may store a library that does not load. The others must work, and DELETE must find it. */
Test(libraries, a_row_may_have_a_library_that_does_not_load)
{
    struct counting counting;
    const struct base_allocator *allocator = counting_init(&counting);
    struct router_scripts *scripts =
        router_scripts_new(allocator, &(struct router_scripts_config){.memory_max = 1 << 20});
    struct router_libraries libraries = router_libraries_empty(allocator);
    struct base_builder row = base_builder_empty(allocator);
    rdb_library_write(&row, base_bytes_text("#!lua name=good\n"
                                            "redis.register_function('Fn', function() end)"));
    rdb_library_write(&row, base_bytes_text("#!lua name=bad\nsyntax error"));
    router_libraries_read(&libraries, scripts, base_builder_bytes(&row));
    const struct router_function *function =
        router_libraries_function(&libraries, base_bytes_text("fN"));
    cr_assert(function != NULL && function->library == libraries.list[1]);

    router_libraries_read(&libraries, scripts, base_builder_bytes(&row));
    cr_assert_eq(router_libraries_function(&libraries, base_bytes_text("fn")), function);
    cr_assert(router_libraries_remove(&libraries, base_bytes_text("bad")));
    cr_assert(router_libraries_remove(&libraries, base_bytes_text("good")));
    cr_assert_null(router_libraries_function(&libraries, base_bytes_text("fn")));
    cr_assert(libraries.text_size == 0 && libraries.work == 0);
    router_libraries_clear(&libraries);
    base_builder_fini(&row);
    router_scripts_free(scripts);
}
