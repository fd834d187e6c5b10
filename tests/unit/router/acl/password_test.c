#include "router/acl/password.h"

#include <criterion/criterion.h>

#include "tests/lib/counting.h"

/* The SHA-256 of "abc", from FIPS 180-2, and that of no bytes. */
#define OF_ABC     "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad"
#define OF_NOTHING "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855"

Test(acl_password, a_hash_is_sha256_in_lower_case)
{
    char hash[ACL_HASH_SIZE + 1];
    cr_assert(acl_password_is_hash(acl_password_hash(base_bytes_text("abc"), hash)));
    cr_assert_str_eq(hash, OF_ABC);
    cr_assert_eq(acl_password_hash(base_bytes_of(NULL, 0), hash).size, ACL_HASH_SIZE);
    cr_assert_str_eq(hash, OF_NOTHING);
    cr_assert_not(acl_password_is_hash(base_bytes_of(hash, ACL_HASH_SIZE - 1)));
    hash[0] = 'E';
    cr_assert_not(acl_password_is_hash(base_bytes_text(hash)));
}

Test(acl_password, every_digit_of_every_hash_counts)
{
    struct counting counting;
    const struct base_allocator *allocator = counting_init(&counting);
    struct acl_list hashes = {0};
    for (size_t at = 0; at < ACL_HASH_SIZE; at++) {
        char near[] = OF_ABC;
        near[at] = near[at] == '0' ? '1' : '0';
        acl_list_add(allocator, &hashes, (struct acl_item){.word = base_bytes_text(near)});
    }
    cr_assert_not(acl_password_is_among(base_bytes_text("abc"), &hashes));
    acl_list_add(allocator, &hashes, (struct acl_item){.word = base_bytes_text(OF_ABC)});
    acl_list_add(allocator, &hashes, (struct acl_item){.word = base_bytes_text(OF_NOTHING)});
    cr_assert(acl_password_is_among(base_bytes_text("abc"), &hashes));
    acl_list_clear(allocator, &hashes);
    counting_fini(&counting);
}
