/* tests/unit/shard/node/core/access_test.c sends the whole table to nodes. */
#include <criterion/criterion.h>

#include "access/roles.h"

/* Only a key that the connection has proved is looked up. */
Test(access_roles, a_caller_has_the_role_of_its_key)
{
    const struct access_key key = {{7}, ACCESS_ROLE_READER, "r"};
    const struct access_record record = {.version = 1, .keys = &key, .key_count = 1};
    struct access_caller caller = {.proof = ACCESS_PROOF_KEY, .key = {7}};
    cr_assert_eq(access_caller_role(&caller, &record), ACCESS_ROLE_READER);
    caller.key[ACCESS_KEY_SIZE - 1] = 1;
    cr_assert_eq(access_caller_role(&caller, &record), ACCESS_ROLE_NONE);
    caller.proof = ACCESS_PROOF_CLUSTER_KEY;
    cr_assert_eq(access_caller_role(&caller, &record), ACCESS_ROLE_CLUSTER);
}

/* A type without a row is closed to every access key, and the check needs no body for it. */
Test(access_roles, a_new_type_is_closed)
{
    const struct wire_envelope envelope = {.type = (enum wire_type)200};
    cr_assert(!access_needs_body(envelope.type));
    for (enum access_role role = ACCESS_ROLE_NONE; role <= ACCESS_ROLE_ADMIN; role++)
        cr_assert_not_null(access_denial(role, &envelope, NULL));
    cr_assert_null(access_denial(ACCESS_ROLE_CLUSTER, &envelope, NULL));
}
