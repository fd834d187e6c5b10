#include <criterion/criterion.h>

#include "lib/access/record.h"
#include "tests/lib/counting.h"

/* A record keeps its own bytes, also when it is set from a part of itself. */
Test(access_record, a_copy_borrows_nothing)
{
    struct counting counting;
    struct access_record record;
    char rules[] = "on";
    const struct access_user users[] = {{base_bytes_text("a"), base_bytes_text("off")},
                                        {base_bytes_text("b"), base_bytes_text(rules)}};
    access_record_init(&record, counting_init(&counting));
    access_record_set(&record,
                      &(struct access_record){.version = 1, .users = users, .user_count = 2});
    rules[0] = 'x';
    access_record_set(
        &record, &(struct access_record){.version = 2, .users = record.users + 1, .user_count = 1});
    cr_assert_null(access_record_find_user(&record, base_bytes_text("a")));
    cr_assert(base_bytes_equal(access_record_find_user(&record, base_bytes_text("b"))->rules,
                               base_bytes_text("on")));
    access_record_fini(&record);
    counting_fini(&counting);
}

/* Only the five roles of keys can be named, and a key's name fits its field and a log line. */
Test(access_record, names_are_checked)
{
    char name[ACCESS_KEY_NAME_SIZE + 1] = "";
    for (enum access_role role = ACCESS_ROLE_CLIENT; role <= ACCESS_ROLE_ADMIN; role++)
        cr_assert_eq(access_role_parse(access_role_name(role)), role);
    cr_assert_eq(access_role_parse("cluster"), ACCESS_ROLE_NONE);
    cr_assert(access_key_name_fits("Ann_1@web-2.example"));
    cr_assert(!access_key_name_fits("(cluster)") && !access_key_name_fits("a=b"));
    memset(name, 'x', ACCESS_KEY_NAME_SIZE);
    cr_assert(!access_key_name_fits(name) && access_key_name_fits(name + 1));
}
