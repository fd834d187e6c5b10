#include "admin/services/follow/suspects.h"

#include <string.h>

#include <criterion/criterion.h>

#include "lib/base/number.h"

static struct admin_suspects suspects;

static struct base_bytes name_of(int64_t number)
{
    static char name[5 + BASE_NUMBER_SIZE_MAX] = "near:";
    return base_bytes_of(name, 5 + base_number_write(number, name + 5));
}

Test(suspects, a_full_set_keeps_prefixes_and_loses_no_key)
{
    for (int i = 0; i < 3000; i++)
        admin_suspects_add(&suspects, 1, name_of(i));
    for (int i = 0; i < 3000; i += 2)
        admin_suspects_remove(&suspects, 1, name_of(i));
    admin_suspects_swap(&suspects, (const uint32_t[]){2, 1});
    for (int i = 1; i < 3000; i += 2)
        cr_assert(admin_suspects_have(&suspects, 2, name_of(i)));
    cr_assert_not(admin_suspects_have(&suspects, 1, name_of(1)));
    cr_assert_not(admin_suspects_have(&suspects, 2, base_bytes_text("other")));
    admin_suspects_add_all(&suspects);
    cr_assert(admin_suspects_have(&suspects, 255, base_bytes_text("other")));
}

Test(suspects, short_lived_keys_do_not_fill_the_set)
{
    for (int i = 0; i < 3000; i++) {
        admin_suspects_add(&suspects, 0, name_of(i));
        admin_suspects_remove(&suspects, 0, name_of(i - 1));
    }
    cr_assert(suspects.cut == 0 && suspects.size == 2 + name_of(2999).size);
}
