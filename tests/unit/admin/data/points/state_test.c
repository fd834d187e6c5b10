#include "admin/data/points/state.h"

#include <criterion/criterion.h>

/* Two images share the middle object. It stays until both are replaced. */
Test(admin_history_state, an_object_stays_while_an_image_uses_it)
{
    struct admin_history_object list[] = {
        {1, 9, 1, 0, 10, 0}, {1, 9, 1, 10, 10, 0}, {1, 9, 1, 20, 5, 0}};
    const struct admin_history_objects stored = {list, 3, 3};
    const struct admin_history_image first = {1, 1, 0, 12, 1}, second = {1, 1, 12, 13, 1},
                                     empty = {.point = 2};
    struct admin_history_state state;
    size_t at;
    admin_history_state_init(&state, base_allocator_system());
    admin_history_state_begin(&state, 1);
    admin_history_state_set_image(&state, 1, &second, &stored);
    admin_history_state_set_image(&state, 0, &first, &stored);
    cr_assert(admin_history_image_objects(&state, &second, &at) == 2 && at == 1);
    admin_history_state_set_image(&state, 0, &empty, &stored);
    cr_assert(admin_history_state_tidy(&state) && state.objects.count == 2);
    state.vnodes[1].image.size++;
    cr_assert_not(admin_history_state_tidy(&state));
    admin_history_state_fini(&state);
}

/* An image of the gap's own point is new enough. */
Test(admin_history_state, a_gap_needs_a_newer_image)
{
    cr_assert_not(admin_history_vnode_is_complete(&(struct admin_history_vnode){.gap = 0}));
    cr_assert_not(
        admin_history_vnode_is_complete(&(struct admin_history_vnode){.image.point = 4, .gap = 5}));
    cr_assert(
        admin_history_vnode_is_complete(&(struct admin_history_vnode){.image.point = 5, .gap = 5}));
}
