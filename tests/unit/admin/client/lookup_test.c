#include "admin/client/lookup.h"

#include <criterion/criterion.h>

Test(lookup, an_id_is_no_position)
{
    Torc__Wire__Node *nodes[] = {&(Torc__Wire__Node){.id = 2}, &(Torc__Wire__Node){.id = 7}};
    Torc__Wire__Group *groups[] = {&(Torc__Wire__Group){.id = 0}, &(Torc__Wire__Group){.id = 5}};
    const Torc__Wire__Map map = {.n_nodes = 2, .nodes = nodes, .n_groups = 2, .groups = groups};
    cr_assert_eq(admin_lookup_node(&map, 7), nodes[1]);
    cr_assert_eq(admin_lookup_group(&map, 5), groups[1]);
    cr_assert(admin_lookup_node(&map, 1) == NULL && admin_lookup_group(&map, 1) == NULL);
    cr_assert(admin_lookup_node(NULL, 2) == NULL && admin_lookup_group(NULL, 0) == NULL);
}
