#include "admin/look.h"

#include <criterion/criterion.h>

#include "tests/unit/admin/mock.h"

/* A cluster that answers gives its map and its statuses. No answer is an error. */
Test(look, map_and_statuses_are_gathered, .timeout = 60)
{
    static const struct mock_options options = {.shards = 3};
    static struct mock mock;
    static struct admin_status status;
    static struct admin_target target;
    struct admin_target_options where = {"tcp://127.0.0.1:1", NULL};
    cr_assert_eq(admin_look(&where, &target, &status), 1);
    mock_start(&mock, &options);
    where.nodes = mock.address;
    cr_assert_eq(admin_look(&where, &target, &status), 0);
    cr_assert_eq(status.map->n_groups, 4);
    cr_assert_eq(status.count, 1);
    cr_assert_not_null(status.nodes[0].reply);
    admin_status_free(&status);
    mock_stop(&mock);
}

/* A map with a damaged ring is refused. */
Test(look, damaged_maps_are_refused, .timeout = 60)
{
    static const struct mock_options options = {.shards = 3};
    static struct mock mock;
    static struct admin_status status;
    static struct admin_target target;
    mock_start(&mock, &options);
    struct admin_target_options where = {mock.address, NULL};
    mock.map->ring->n_owners--;
    cr_assert_eq(admin_look(&where, &target, &status), 1);
    mock.map->ring->n_owners++;
    size_t targets = mock.map->ring->n_targets;
    mock.map->ring->n_targets = 3;
    cr_assert_eq(admin_look(&where, &target, &status), 1);
    mock.map->ring->n_targets = targets;
    mock.map->ring->epochs[0] = 0; /* Only the rules of cluster/map.h forbid this. */
    cr_assert_eq(admin_look(&where, &target, &status), 1);
    mock_stop(&mock);
}
