#include "admin/client/changes.h"

#include <criterion/criterion.h>

#include "admin/cli/report.h"
#include "admin/client/view.h"
#include "tests/unit/admin/mock.h"

Test(changes, a_change_reaches_the_map, .timeout = 60)
{
    static struct mock mock;
    static struct admin_view view;
    mock_start(&mock, &(struct mock_options){.shards = 2});
    cr_assert_eq(admin_view_open(&view, &(struct admin_target_options){mock.address, NULL}), 0);
    cr_assert_eq(admin_change_send(&view.map, admin_change_moves(true, 5)).status, TORC_OK);
    const struct admin_outcome outcome =
        admin_change_send(&view.map, admin_change_targets(&(uint32_t){0}, &(uint32_t){2}, 1, NULL));
    cr_assert(outcome.status == TORC_OK && outcome.has_answer && !outcome.is_repeated &&
              outcome.why.text[0] == '\0');
    cr_assert_eq(mock.map->ring->targets[0], 2);
    cr_assert(mock.map->moves->paused && mock.map->moves->bytes_max == 5);
    admin_view_close(&view);
    mock_stop(&mock);
}

Test(changes, nothing_is_sent_without_a_map)
{
    const struct admin_outcome outcome = admin_change_send(NULL, admin_change_pin(1));
    cr_assert(outcome.status == TORC_TIMEOUT && !outcome.is_repeated);
    cr_assert_str_eq(outcome.why.text, ADMIN_NO_MORE_ANSWERS);
    /* A service sends the code on, and `status` words it with its own options. */
    cr_assert_eq(admin_outcome_check(outcome), 1);
    admin_cluster_option_add("--dir", "d");
    cr_assert_not_null(
        strstr(admin_worded(admin_said_error()->reason).text, "`torc-admin status --dir d`"));
}

Test(changes, an_edit_of_the_access_record_carries_keys_and_users)
{
    const struct access_key key = {.key = {1}, .role = ACCESS_ROLE_ADMIN, .name = "k"};
    const struct access_user user = {base_bytes_text("u"), base_bytes_text("on")};
    struct admin_access_edit edit = {
        .add_keys = &key, .add_count = 1, .set_users = &user, .set_count = 1};
    struct access_record record;
    const char *text, *name = "k";
    access_record_init(&record, base_allocator_system());
    cr_assert_eq(admin_change_access_copy(&record, &edit, &text), TORC_OK, "%s", text);
    cr_assert(record.key_count == 1 && record.user_count == 1);
    edit = (struct admin_access_edit){record.version, .revoke_names = &name, .revoke_count = 1,
                                      .delete_users = &user.name, .delete_count = 1};
    cr_assert_eq(admin_change_access_copy(&record, &edit, &text), TORC_OK, "%s", text);
    cr_assert(record.key_count == 0 && record.user_count == 0);
    access_record_fini(&record);
}
