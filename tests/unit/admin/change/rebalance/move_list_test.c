#include "admin/change/rebalance/move_list.h"

#include <criterion/criterion.h>
#include <stdlib.h>
#include <string.h>

#include "tests/unit/admin/mock.h"

enum { TEXT_SIZE = 8192 };

/* Vnodes that are copied or have an obstacle are listed one by one. Other waiting vnodes are
 * counted for each pair of shards. */
Test(move_list, waiting_vnodes_are_counted)
{
    struct admin_move items[5] = {
        {.vnode = 0, .from = 1, .to = 3, .step = ADMIN_MOVE_WAITS},
        {.vnode = 1,
         .from = 1,
         .to = 3,
         .step = ADMIN_MOVE_COPIED,
         .sent_bytes = 2048,
         .sent_rows = 9,
         .since_ms = 1000},
        {.vnode = 2, .from = 2, .to = 3, .step = ADMIN_MOVE_WAITS},
        {.vnode = 3, .from = 1, .to = 3, .step = ADMIN_MOVE_WAITS},
        {.vnode = 4, .from = 2, .to = 3, .step = ADMIN_MOVE_WAITS, .obstacle = "its disk is full"},
    };
    struct admin_moves moves = {.items = items, .count = 5, .left = 5};
    char *text;
    size_t size;
    FILE *out = open_memstream(&text, &size);
    admin_move_list_print(&moves, 4500, out);
    fclose(out);
    cr_assert_str_eq(text,
                     "5 vnodes are to move\n"
                     "\n"
                     "vnode  from  to  keys sent  bytes sent  since\n"
                     "    1     1   3          9     2.0 KiB  3.5 s  is copied\n"
                     "    4     2   3          -           -      -  waits for its turn: its "
                     "disk is full\n"
                     "\n"
                     "2 from shard 1 to 3 wait for their turn\n"
                     "1 from shard 2 to 3 waits for its turn\n",
                     "%s", text);
    free(text);
    json_t *json = admin_move_list_json(&moves);
    cr_assert_eq(json_array_size(json_object_get(json, "moves")), 5);
    json_decref(json);
}

Test(move_list, automatic_moves_name_their_own_throttle_and_window)
{
    struct admin_move move = {.from = 1, .to = 2, .step = ADMIN_MOVE_WAITS};
    const struct admin_moves moves = {.items = &move,
                                      .count = 1,
                                      .left = 1,
                                      .bytes_max = 1 << 20,
                                      .balancer_throttles = true,
                                      .window_wait_ms = 7260000};
    char *text;
    size_t size;
    FILE *out = open_memstream(&text, &size);
    admin_move_list_print(&moves, 0, out);
    fclose(out);
    cr_assert_not_null(strstr(text, "`torc-admin balance --throttle auto` ends that\n"), "%s",
                       text);
    cr_assert_not_null(strstr(text, "their window opens in 2 h 1 min\n"), "%s", text);
    free(text);
}

/* The command tells how long vnodes had no owner, and how many old copies nobody compared. */
Test(move_list, past_moves, .timeout = 60)
{
    static const struct mock_options options = {.shards = 2, .outage_ms = 7, .uncompared = 2};
    static struct mock mock;
    char text[TEXT_SIZE];
    mock_start(&mock, &options);
    mock.arrived = 1300;
    cr_assert_eq(mock_run(&mock, admin_move_list_main, text, sizeof(text), NULL), 0);
    cr_assert_not_null(strstr(text, "    1    1300    7 ms   7 ms\n"), "%s", text);
    cr_assert_not_null(strstr(text, "\n2 old copies were deleted without a comparison\n"));
    cr_assert_eq(mock_run(&mock, admin_move_list_main, text, sizeof(text), "--json", NULL), 0);
    cr_assert_not_null(strstr(text, "\"unavailable\":[{\"vnodes\":1300,\"median_ms\":7,"), "%s",
                       text);
    cr_assert_not_null(strstr(text, "\"uncompared\":2"), "%s", text);
    mock_stop(&mock);
}

/* The command reports a cluster at rest. */
Test(move_list, a_cluster_at_rest, .timeout = 60)
{
    static const struct mock_options options = {.shards = 2};
    static struct mock mock;
    char text[TEXT_SIZE];
    mock_start(&mock, &options);
    cr_assert_eq(mock_run(&mock, admin_move_list_main, text, sizeof(text), NULL), 0);
    cr_assert_str_eq(text, "every vnode is where it should be\n");
    cr_assert_eq(mock_run(&mock, admin_move_list_main, text, sizeof(text), "--json", NULL), 0);
    cr_assert_not_null(strstr(text, "\"left\":0"), "%s", text);
    mock_stop(&mock);
}
