#include "admin/client/target.h"

#include <criterion/criterion.h>
#include <string.h>

/* An id is exactly 32 hexadecimal digits, and prints as it was read. */
Test(target, ids_are_read_and_printed)
{
    static const char text[] = "00112233445566778899aabbccddeeff";
    struct wire_id id;
    cr_assert(admin_id_read(text, 32, &id));
    cr_assert_eq(id.bytes[1], 0x11);
    cr_assert_eq(id.bytes[15], 0xff);
    cr_assert_str_eq(admin_id_text(id.bytes, sizeof(id.bytes)).text, text);
    cr_assert(!admin_id_read(text, 31, &id));
    cr_assert(!admin_id_read("00112233445566778899AABBCCDDEEFF", 32, &id));
    cr_assert(!admin_id_read("0011223344556677 899aabbccddeeff", 32, &id));
}

/* --nodes takes addresses, separated by commas. The cluster's id is then unknown. */
Test(target, nodes_are_addresses)
{
    static struct admin_target target;
    static const struct wire_id none;
    struct admin_target_options where = {"tcp://127.0.0.1:1,tcp://127.0.0.1:2", NULL};
    cr_assert_eq(admin_target_find(&where, &target), 0);
    cr_assert_eq(target.count, 2);
    cr_assert_str_eq(target.addresses[1], "tcp://127.0.0.1:2");
    cr_assert_eq(memcmp(&target.cluster, &none, sizeof(none)), 0);
}

/* A host gets the default port. A node's number is no host. */
Test(target, nodes_may_be_hosts)
{
    static struct admin_target target;
    struct admin_target_options where = {"db1,127.0.0.1:1", NULL};
    cr_assert_eq(admin_target_find(&where, &target), 0);
    cr_assert_str_eq(target.addresses[0], "tcp://db1:7401");
    cr_assert_str_eq(target.addresses[1], "tcp://127.0.0.1:1");
    const char *wrong[] = {"2", "db1,,db2", "http://db1", "db1:port"};
    for (size_t i = 0; i < sizeof(wrong) / sizeof(wrong[0]); i++) {
        where.nodes = wrong[i];
        cr_assert_eq(admin_target_find(&where, &target), 2, "%s", wrong[i]);
    }
}

/* A directory without a cluster is refused. */
Test(target, a_directory_without_a_cluster_is_refused)
{
    static struct admin_target target;
    struct admin_target_options where = {NULL, "/nowhere/at/all"};
    cr_assert_eq(admin_target_find(&where, &target), 2);
}
