#include "admin/redis/libraries.h"

#include <criterion/criterion.h>

Test(admin_libraries, a_text_counts_once_and_a_name_has_one_text)
{
    struct admin_libraries libraries = admin_libraries_empty(base_allocator_system());
    cr_assert(admin_libraries_add(&libraries, base_bytes_text("#!lua name=a\none"), 100));
    size_t size = libraries.row.size;
    cr_assert(admin_libraries_add(&libraries, base_bytes_text("#!lua name=a\none"), 100));
    cr_assert_not(admin_libraries_add(&libraries, base_bytes_text("#!lua name=a\ntwo"), 100));
    cr_assert_not(admin_libraries_add(&libraries, base_bytes_text("#!lua name=b\ntwo"), size + 1));
    cr_assert_not(admin_libraries_add(&libraries, base_bytes_of(NULL, 0), 100));
    cr_assert(libraries.count == 1 && libraries.row.size == size);
    admin_libraries_fini(&libraries);
}
