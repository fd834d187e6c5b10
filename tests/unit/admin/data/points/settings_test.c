#include "admin/data/points/settings.h"
#include "lib/base/version.h"

#include <criterion/criterion.h>

/* Older recorders wrote shorter notes, and later ones may write longer notes. */
Test(admin_saved_settings, only_whole_notes_have_settings)
{
    static struct cluster_stored_setting stored[] = {{"metrics", "on"}, {"timeout", ""}};
    static const struct cluster_map map = {.keyspace_events = 4160,
                                           .config.lists = {{stored, 1}, {stored, 2}}};
    static struct admin_saved_settings saved;
    struct admin_history_state state;
    admin_history_state_init(&state, base_allocator_system());
    state.head.limits.key_size_max = 99;
    base_builder_text(&state.notes, "the recorder's own facts");
    admin_history_settings_write(&map, &state.notes);
    size_t size = state.notes.size;
    base_builder_text(&state.notes, "+");
    for (state.notes.size = 0; state.notes.size <= size + 1; state.notes.size++) {
        admin_saved_settings_of_point(&state, &saved);
        cr_assert_eq(saved.has_stored, state.notes.size >= size);
        cr_assert_eq(saved.limits.key_size_max, 99);
    }
    cr_assert_eq(saved.keyspace_events, 4160);
    cr_assert_str_eq(admin_saved_list_get(&saved.lists[CLUSTER_FOR_NODES], "metrics"), "on");
    cr_assert_null(admin_saved_list_get(&saved.lists[CLUSTER_FOR_NODES], "timeout"));
    cr_assert_str_eq(admin_saved_list_get(&saved.lists[CLUSTER_FOR_ROUTERS], "timeout"), "");
    admin_history_state_fini(&state);
}

Test(admin_saved_settings, a_list_takes_only_what_a_cluster_could_store)
{
    static struct admin_saved_list list;
    cr_assert_not(admin_saved_list_add(&list, "two words", "1"));
    cr_assert_not(admin_saved_list_add(&list, "name", "two\nlines"));
    for (size_t i = 0; i <= CLUSTER_CONFIG_SETTINGS_MAX; i++)
        cr_assert_eq(admin_saved_list_add(&list, "name", "1"), i < CLUSTER_CONFIG_SETTINGS_MAX);
}

/* The notes of older recorders end earlier, and each part that they have must be found all the same. */
Test(admin_saved_settings, indexes_a_cause_and_the_longest_string_follow_the_closed_shards)
{
    static const struct cluster_map map = {.feature_level = TORC_LEVEL_MAX,
                                           .settings.string_size_max = 77,
                                           .indexes = {1, {{7, 2, "a:"}}}};
    static struct admin_saved_settings saved;
    char cause[ADMIN_HISTORY_CAUSE_SIZE];
    struct admin_history_state state;
    admin_history_state_init(&state, base_allocator_system());
    base_builder_text(&state.notes, "the recorder's own facts");
    admin_history_settings_write(&map, &state.notes);
    base_builder_append(&state.notes, base_bytes_of("\1\0\0\0\5\0\0\0", 8));
    size_t closed_end = state.notes.size;
    admin_history_notes_end(&map, "no\nleader", &state.notes);
    size_t size = state.notes.size, indexes_end = size - strlen("no\nleader") - 2;
    cr_assert_eq(base_get_le32(admin_history_settings_skip(base_builder_bytes(&state.notes)).data),
                 1);
    for (state.notes.size = closed_end; state.notes.size <= size; state.notes.size++) {
        size_t end = state.notes.size;
        admin_saved_settings_of_point(&state, &saved);
        admin_history_cause_read(&state, cause);
        cr_assert_eq(saved.has_stored, end == closed_end || end >= indexes_end);
        cr_assert_eq(saved.indexes.count, end >= indexes_end);
        cr_assert_str_eq(cause, end >= size - 1 ? "no?leader" : "");
        cr_assert_eq(saved.string_size_max, end == size ? 77 : 0);
    }
    cr_assert_eq(wire_indexes_find(&saved.indexes, &map.indexes.list[0]), 0);
    admin_history_state_fini(&state);
}

Test(admin_saved_settings, the_notes_end_with_the_quotas)
{
    static const struct cluster_map map = {.quotas = {{0, 0, UINT64_C(1) << 40}, .count = 3}};
    static struct admin_saved_settings saved;
    struct admin_history_state state;
    admin_history_state_init(&state, base_allocator_system());
    base_builder_text(&state.notes, "the recorder's own facts");
    admin_history_settings_write(&map, &state.notes);
    base_builder_append(&state.notes, base_bytes_of("\0\0\0\0", 4));
    admin_history_notes_end(&map, "", &state.notes);
    admin_saved_settings_of_point(&state, &saved);
    cr_assert(saved.has_stored);
    cr_assert_arr_eq(saved.quotas, map.quotas.bytes, sizeof(saved.quotas));
    admin_history_state_fini(&state);
}
