#include <criterion/criterion.h>
#include <stdio.h>

#include "lib/access/change.h"
#include "lib/access/codec.h"
#include "tests/lib/counting.h"

static struct counting counting;
static struct access_record record;

static void set_up(void)
{
    access_record_init(&record, counting_init(&counting));
}

static void tear_down(void)
{
    access_record_fini(&record);
    counting_fini(&counting);
}

TestSuite(access_change, .init = set_up, .fini = tear_down);

static enum torc_status apply(Torc__Wire__ChangeAccess *change, uint64_t version)
{
    const char *text;
    change->version = version;
    enum torc_status status = access_change_apply(&record, change, &text);
    cr_assert_eq(text[0] == '\0', status == TORC_OK);
    return status;
}

static enum torc_status add(uint64_t version, const char *name, uint8_t first,
                            enum access_role role)
{
    struct access_key key = {.key = {first}, .role = role};
    snprintf(key.name, sizeof(key.name), "%s", name);
    Torc__Wire__AccessKey message = access_key_message(&key), *list = &message;
    Torc__Wire__ChangeAccess change = TORC__WIRE__CHANGE_ACCESS__INIT;
    change.add_keys = &list;
    change.n_add_keys = 1;
    return apply(&change, version);
}

static enum torc_status revoke_key(uint64_t version, const char *name)
{
    char *list = (char *)(uintptr_t)name;
    Torc__Wire__ChangeAccess change = TORC__WIRE__CHANGE_ACCESS__INIT;
    change.revoke_keys = &list;
    change.n_revoke_keys = 1;
    return apply(&change, version);
}

static enum torc_status set_user(uint64_t version, const char *name, struct base_bytes rules)
{
    Torc__Wire__AccessUser message =
        access_user_message(&(struct access_user){base_bytes_text(name), rules});
    Torc__Wire__AccessUser *list = &message;
    Torc__Wire__ChangeAccess change = TORC__WIRE__CHANGE_ACCESS__INIT;
    change.set_users = &list;
    change.n_set_users = 1;
    return apply(&change, version);
}

/* A repeated change is ok and changes nothing. A late copy cannot bring a revoked key back. */
Test(access_change, a_change_is_a_compare_and_set)
{
    cr_assert_eq(add(0, "a", 9, ACCESS_ROLE_ADMIN), TORC_OK);
    cr_assert_eq(add(0, "a", 9, ACCESS_ROLE_ADMIN), TORC_OK);
    cr_assert_eq(add(0, "b", 3, ACCESS_ROLE_READER), TORC_STALE);
    cr_assert_eq(add(2, "b", 3, ACCESS_ROLE_READER), TORC_STALE);
    cr_assert_eq(record.version, 1);
    cr_assert_eq(add(1, "b", 3, ACCESS_ROLE_READER), TORC_OK);
    cr_assert_eq(revoke_key(2, "a"), TORC_OK);
    cr_assert_eq(revoke_key(2, "a"), TORC_OK);
    cr_assert_eq(add(0, "a", 9, ACCESS_ROLE_ADMIN), TORC_STALE);
    cr_assert(record.version == 3 && record.key_count == 1 && record.keys[0].key[0] == 3);
}

/* No addition gives a name or a key another meaning. */
Test(access_change, names_and_keys_are_unique)
{
    cr_assert_eq(add(0, "a", 1, ACCESS_ROLE_READER), TORC_OK);
    cr_assert_eq(add(1, "a", 2, ACCESS_ROLE_READER), TORC_EXISTS);
    cr_assert_eq(add(1, "b", 1, ACCESS_ROLE_READER), TORC_EXISTS);
    cr_assert_eq(add(1, "a", 1, ACCESS_ROLE_ADMIN), TORC_EXISTS);
    cr_assert_eq(add(1, "b c", 2, ACCESS_ROLE_READER), TORC_INVALID);
    cr_assert_eq(add(1, "", 2, ACCESS_ROLE_READER), TORC_INVALID);
    cr_assert_eq(add(1, "b", 2, ACCESS_ROLE_CLUSTER), TORC_INVALID);
    cr_assert_eq(record.version, 1);
}

/* Users are replaced by name, and deleted before others are set. Keys stay. */
Test(access_change, users_are_set_and_deleted)
{
    cr_assert_eq(add(0, "a", 1, ACCESS_ROLE_READER), TORC_OK);
    cr_assert_eq(set_user(1, "y", base_bytes_text("on")), TORC_OK);
    cr_assert_eq(set_user(2, "x", base_bytes_text("on")), TORC_OK);
    cr_assert_eq(set_user(3, "y", base_bytes_text("off")), TORC_OK);
    cr_assert(record.user_count == 2 &&
              base_bytes_equal(record.users[1].rules, base_bytes_text("off")));
    Torc__Wire__AccessUser kept = access_user_message(&record.users[1]), *list = &kept;
    Torc__Wire__ChangeAccess change = TORC__WIRE__CHANGE_ACCESS__INIT;
    change.deletes_all_users = true;
    change.set_users = &list;
    change.n_set_users = 1;
    cr_assert_eq(apply(&change, 4), TORC_OK);
    cr_assert(record.user_count == 1 && record.users[0].name.data[0] == 'y');
    ProtobufCBinaryData name = {1, (uint8_t[]){'y'}};
    torc__wire__change_access__init(&change);
    change.delete_users = &name;
    change.n_delete_users = 1;
    cr_assert_eq(apply(&change, 5), TORC_OK);
    cr_assert(record.version == 6 && record.user_count == 0 && record.key_count == 1);
}

/* The largest record comes in one change, takes nothing more, and fits into its encoding's limit. */
Test(access_change, limits_hold)
{
    static struct access_key keys[ACCESS_KEYS_MAX];
    static Torc__Wire__AccessKey key_messages[ACCESS_KEYS_MAX], *key_list[ACCESS_KEYS_MAX];
    static Torc__Wire__AccessUser users[ACCESS_USERS_MAX], *user_list[ACCESS_USERS_MAX];
    static const uint8_t rules[ACCESS_RULES_SIZE_MAX + 1];
    enum {
        NAME = ACCESS_KEY_NAME_SIZE - 1,
        RULES = ACCESS_USERS_SIZE_MAX / ACCESS_USERS_MAX - NAME
    };
    cr_assert_eq(set_user(0, "x", base_bytes_of(rules, sizeof(rules))), TORC_INVALID);
    for (unsigned i = 0; i < ACCESS_KEYS_MAX; i++) {
        keys[i] = (struct access_key){{(uint8_t)i, (uint8_t)(i >> 8), 1}, ACCESS_ROLE_CLIENT, ""};
        snprintf(keys[i].name, sizeof(keys[i].name), "%063u", i);
        *(key_list[i] = &key_messages[i]) = access_key_message(&keys[i]);
        *(user_list[i] = &users[i]) = access_user_message(
            &(struct access_user){base_bytes_text(keys[i].name), base_bytes_of(rules, RULES)});
    }
    Torc__Wire__ChangeAccess change = TORC__WIRE__CHANGE_ACCESS__INIT;
    change.add_keys = key_list;
    change.set_users = user_list;
    change.n_add_keys = change.n_set_users = ACCESS_KEYS_MAX;
    cr_assert_lt(torc__wire__change_access__get_packed_size(&change), ACCESS_ENCODED_SIZE_MAX - 64);
    cr_assert_eq(apply(&change, 0), TORC_OK);
    cr_assert_eq(add(1, "more", 1, ACCESS_ROLE_CLIENT), TORC_INVALID);
    cr_assert_eq(set_user(1, keys[0].name, base_bytes_of(rules, RULES + 1)), TORC_INVALID);
    cr_assert_eq(set_user(1, keys[0].name, base_bytes_of(rules, 1)), TORC_OK);
    cr_assert_eq(set_user(2, "more", base_bytes_of(rules, 1)), TORC_INVALID);
    struct base_builder bytes = base_builder_empty(record.allocator);
    access_record_encode(&record, &bytes);
    cr_assert_eq(access_record_decode(base_builder_bytes(&bytes), &record), TORC_OK);
    base_builder_fini(&bytes);
}

/* A field of a later version is noticed, also inside a user. */
Test(access_change, unknown_fields_are_noticed)
{
    static const uint8_t bytes[][4] = {{0x32, 2, 0x0a, 0}, {0x08, 1, 0x78, 1}, {0x32, 2, 0x78, 1}};
    for (size_t i = 0; i < 3; i++) {
        Torc__Wire__ChangeAccess *change = torc__wire__change_access__unpack(NULL, 4, bytes[i]);
        cr_assert_eq(access_change_is_unknown(change), i > 0);
        torc__wire__change_access__free_unpacked(change, NULL);
    }
}
