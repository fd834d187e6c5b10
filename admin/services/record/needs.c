#include "admin/services/record/needs.h"

#include "admin/data/points/names.h"
#include "admin/data/objects/objects.h"

struct recorder_needs recorder_needs_of(const struct admin_history_state *state)
{
    const struct admin_history_head *head = &state->head;
    struct recorder_needs needs = {.point = 0};
    if (head->number == 0 || head->vnodes_missing > 0)
        return needs;
    needs.point = head->oldest_image < head->last_whole ? head->oldest_image : head->last_whole;
    if (state->objects.count > 0)
        needs.image = state->objects.at[0];
    return needs;
}

static bool is_missing(struct admin_objects *objects, struct admin_history_name name)
{
    struct base_builder bytes = base_builder_empty(base_allocator_system());
    enum admin_objects_status status = admin_objects_get_front(objects, name.text, 1, &bytes);
    base_builder_fini(&bytes);
    return status == ADMIN_OBJECTS_NOT_FOUND;
}

bool recorder_needs_are_lost(const struct recorder_needs *needs, struct admin_objects *objects)
{
    return (needs->point != 0 && is_missing(objects, admin_history_point_name(needs->point))) ||
           (needs->image.size > 0 && is_missing(objects, admin_history_object_name(&needs->image)));
}
