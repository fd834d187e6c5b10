#include "admin/client/view.h"

#include <criterion/criterion.h>
#include <netinet/in.h>
#include <stdio.h>
#include <sys/socket.h>

#include "admin/cli/report.h"
#include "tests/unit/admin/mock.h"

/* A cluster that answers gives its map and its statuses. No answer is an error. */
Test(view, map_and_statuses_are_gathered, .timeout = 60)
{
    static const struct mock_options options = {.shards = 3};
    static struct mock mock;
    static struct admin_view view;
    struct admin_target_options where = {"tcp://127.0.0.1:1", NULL};
    cr_assert_eq(admin_view_open_to_read(&view, &where), 1);
    mock_start(&mock, &options);
    where.nodes = mock.address;
    cr_assert_eq(admin_view_open_to_read(&view, &where), 0);
    cr_assert_eq(view.status.map->group_count, 4);
    cr_assert_eq(view.status.count, 1);
    cr_assert_not_null(view.status.nodes[0].report);
    admin_view_close(&view);
    mock_stop(&mock);
}

/* Returns the port of a socket that accepts connections and never answers. */
static unsigned silent_port(void)
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
    socklen_t size = sizeof(address);
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    cr_assert(fd >= 0 && bind(fd, (struct sockaddr *)&address, size) == 0 && listen(fd, 8) == 0);
    cr_assert_eq(getsockname(fd, (struct sockaddr *)&address, &size), 0);
    return ntohs(address.sin_port);
}

/* Operators need an answer most when many nodes are down. */
Test(view, silent_nodes_are_awaited_together, .timeout = 60)
{
    enum { SILENT = 12 };
    static const struct mock_options options = {.shards = 3};
    static struct mock mock;
    static struct admin_view view;
    char nodes[1024];
    size_t size = 0;
    mock_start(&mock, &options);
    for (int i = 0; i < SILENT; i++)
        size += (size_t)snprintf(nodes + size, sizeof(nodes) - size, "tcp://127.0.0.1:%u,",
                                 silent_port());
    snprintf(nodes + size, sizeof(nodes) - size, "%s", mock.address);
    uint64_t began_ms = admin_now_ms();
    cr_assert_eq(admin_view_open_to_read(&view, &(struct admin_target_options){nodes, NULL}), 0);
    cr_assert_lt(admin_now_ms() - began_ms, 10000);
    cr_assert_str_eq(view.status.nodes[0].reason, "does not answer");
    cr_assert_not_null(view.status.nodes[SILENT].report);
    admin_view_close(&view);
    mock_stop(&mock);
}

/* A map with a damaged ring is refused. */
Test(view, damaged_maps_are_refused, .timeout = 60)
{
    static const struct mock_options options = {.shards = 3};
    static struct mock mock;
    static struct admin_view view;
    mock_start(&mock, &options);
    struct admin_target_options where = {mock.address, NULL};
    mock.map->ring->n_owners--;
    cr_assert_eq(admin_view_open_to_read(&view, &where), 1);
    mock.map->ring->n_owners++;
    size_t targets = mock.map->ring->n_targets;
    mock.map->ring->n_targets = 3;
    cr_assert_eq(admin_view_open_to_read(&view, &where), 1);
    mock.map->ring->n_targets = targets;
    mock.map->ring->epochs[0] = 0; /* Only the rules of ring/cluster/map.h forbid this. */
    cr_assert_eq(admin_view_open_to_read(&view, &where), 1);
    mock_stop(&mock);
}

/* The node that a hurried view leaves out may have come back, and lead. */
Test(view, a_skipped_node_is_asked_only_if_a_leader_is_missing, .timeout = 60)
{
    static const struct mock_options options = {.shards = 3};
    static struct mock mock;
    static struct admin_view view;
    static struct admin_status status;
    mock_start(&mock, &options);
    cr_assert_eq(admin_view_open(&view, &(struct admin_target_options){mock.address, NULL}), 0);
    view.target.is_skipped[0] = true;
    admin_status_gather(&view.target, &status);
    cr_assert_null(status.nodes[0].report);
    admin_status_free(&status);

    view.is_hurried = true;
    view.reports[0] = NULL;
    admin_view_refresh(&view);
    cr_assert_not_null(view.reports[0]);
    admin_view_close(&view);
    mock_stop(&mock);
}
