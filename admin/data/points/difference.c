#include "admin/data/points/difference.h"

enum { VNODE_FIELDS = sizeof(struct admin_history_vnode) / sizeof(uint64_t) };
static_assert(VNODE_FIELDS == 13, "the fields of a vnode are part of the format");
static_assert(sizeof(struct admin_history_object) == 48, "so are those of an object");

enum journal_change { JOURNALS_END, JOURNAL_SET, JOURNAL_GONE };

/* A small step in either direction becomes a small number. */
static uint64_t step_fold(uint64_t from, uint64_t to)
{
    uint64_t step = to - from;
    return step << 1 ^ (0 - (step >> 63));
}

static uint64_t step_apply(uint64_t from, uint64_t folded)
{
    return from + (folded >> 1 ^ (0 - (folded & 1)));
}

/* ---- Vnodes ---- */

static void vnodes_write(const struct admin_history_state *before,
                         const struct admin_history_state *after, struct base_builder *out)
{
    size_t next = 0;
    for (size_t vnode = 0; vnode < after->vnode_count; vnode++) {
        uint64_t old[VNODE_FIELDS] = {0}, new[VNODE_FIELDS], mask = 0;
        if (before->vnodes != NULL)
            memcpy(old, &before->vnodes[vnode], sizeof(old));
        memcpy(new, &after->vnodes[vnode], sizeof(new));
        for (unsigned i = 0; i < VNODE_FIELDS; i++)
            mask |= (uint64_t)(old[i] != new[i]) << i;
        if (mask == 0)
            continue;
        admin_history_number_put(out, mask);
        admin_history_number_put(out, vnode - next);
        next = vnode + 1;
        for (unsigned i = 0; i < VNODE_FIELDS; i++) {
            if (old[i] != new[i])
                admin_history_number_put(out, step_fold(old[i], new[i]));
        }
    }
    admin_history_number_put(out, 0);
}

static bool vnodes_apply(struct admin_history_state *state, struct admin_history_input *input,
                         bool *images_differ)
{
    size_t next = 0;
    for (uint64_t mask; (mask = admin_history_number_get(input)) != 0; next++) {
        uint64_t skipped = admin_history_number_get(input), fields[VNODE_FIELDS];
        if (mask >> VNODE_FIELDS != 0 || skipped >= state->vnode_count - next)
            return false;
        next += (size_t)skipped;
        struct admin_history_vnode *vnode = &state->vnodes[next];
        memcpy(fields, vnode, sizeof(fields));
        for (unsigned i = 0; i < VNODE_FIELDS; i++) {
            if ((mask >> i & 1) != 0)
                fields[i] = step_apply(fields[i], admin_history_number_get(input));
        }
        *images_differ |= memcmp(fields, &vnode->image, sizeof(vnode->image)) != 0;
        memcpy(vnode, fields, sizeof(fields));
        if (vnode->image.point > state->head.number || vnode->gap > state->head.number)
            return false;
    }
    return true;
}

/* ---- Journals ---- */

static void journals_write(const struct admin_history_state *before,
                           const struct admin_history_state *after, struct base_builder *out)
{
    size_t old = 0, new = 0;
    while (old < before->journal_count || new < after->journal_count) {
        bool has_old = old < before->journal_count;
        if (new == after->journal_count ||
            (has_old && before->journals[old].shard < after->journals[new].shard)) {
            admin_history_number_put(out, JOURNAL_GONE);
            admin_history_number_put(out, before->journals[old++].shard);
            continue;
        }
        const struct admin_history_journal *journal = &after->journals[new ++];
        bool stays = has_old && before->journals[old].shard == journal->shard;
        uint64_t position = stays ? before->journals[old++].position : 0;
        if (stays && position == journal->position)
            continue;
        admin_history_number_put(out, JOURNAL_SET);
        admin_history_number_put(out, journal->shard);
        admin_history_number_put(out, step_fold(position, journal->position));
    }
    admin_history_number_put(out, JOURNALS_END);
}

static bool journals_apply(struct admin_history_state *state, struct admin_history_input *input)
{
    size_t at = 0;
    uint64_t lowest = 0; /* Shards must ascend. */
    for (uint64_t change; (change = admin_history_number_get(input)) != JOURNALS_END;) {
        uint64_t shard = admin_history_number_get(input);
        while (at < state->journal_count && state->journals[at].shard < shard)
            at++;
        bool exists = at < state->journal_count && state->journals[at].shard == shard;
        if (shard < lowest || shard > UINT32_MAX || change > JOURNAL_GONE ||
            (change == JOURNAL_GONE && !exists))
            return false;
        lowest = shard + 1;
        state->journals =
            base_array_reserve(state->allocator, state->journals, &state->journal_capacity,
                               state->journal_count + 1, sizeof(*state->journals));
        struct admin_history_journal *journal = &state->journals[at];
        if (change == JOURNAL_GONE) {
            memmove(journal, journal + 1, (--state->journal_count - at) * sizeof(*journal));
            continue;
        }
        if (!exists) {
            memmove(journal + 1, journal, (state->journal_count++ - at) * sizeof(*journal));
            *journal = (struct admin_history_journal){.shard = shard};
        }
        journal->position = step_apply(journal->position, admin_history_number_get(input));
    }
    return true;
}

/* ---- Users and notes ---- */

static void bytes_write(const struct base_builder *before, const struct base_builder *after,
                        struct base_builder *out)
{
    bool stay = base_bytes_equal(base_builder_bytes(before), base_builder_bytes(after));
    admin_history_number_put(out, stay ? 0 : after->size + 1);
    if (!stay)
        base_builder_append(out, base_builder_bytes(after));
}

static void bytes_apply(struct base_builder *bytes, struct admin_history_input *input)
{
    uint64_t size = admin_history_number_get(input);
    if (size == 0)
        return;
    bytes->size = 0;
    base_builder_append(bytes, admin_history_bytes_get(input, size - 1));
}

/* ---- The whole difference ---- */

bool admin_history_object_get(struct admin_history_input *input, uint64_t number,
                              struct admin_history_object *ret_object)
{
    admin_history_fields_get(input, ret_object, sizeof(*ret_object));
    return !input->has_failed && ret_object->point > 0 && ret_object->point <= number &&
           ret_object->size > 0 && ret_object->size <= ADMIN_HISTORY_OBJECT_SIZE_MAX &&
           ret_object->offset <= INT64_MAX;
}

void admin_history_difference_write(const struct admin_history_state *before,
                                    const struct admin_history_state *after,
                                    struct base_builder *out)
{
    vnodes_write(before, after, out);
    journals_write(before, after, out);
    bytes_write(&before->users, &after->users, out);
    bytes_write(&before->notes, &after->notes, out);
    for (size_t i = 0; i < after->objects.count; i++) {
        const struct admin_history_object *object = &after->objects.at[i];
        if (!admin_history_state_has_object(before, object))
            admin_history_fields_put(out, object, sizeof(*object));
    }
}

bool admin_history_difference_notes(struct base_bytes bytes, struct base_builder *notes)
{
    struct admin_history_input input = {.bytes = bytes};
    for (uint64_t mask; (mask = admin_history_number_get(&input)) != 0;) {
        /* The distance to the vnode comes first, and then a number for each changed field. */
        for (int i = 0; i <= __builtin_popcountll(mask); i++)
            (void)admin_history_number_get(&input);
    }
    for (uint64_t change; (change = admin_history_number_get(&input)) != JOURNALS_END;) {
        (void)admin_history_number_get(&input);
        if (change == JOURNAL_SET)
            (void)admin_history_number_get(&input);
    }
    bytes_apply(notes, &input); /* These are the users. */
    notes->size = 0;
    bytes_apply(notes, &input);
    return !input.has_failed && notes->size > 0;
}

bool admin_history_difference_apply(struct admin_history_state *state, struct base_bytes bytes)
{
    struct admin_history_input input = {.bytes = bytes};
    bool images_differ = false;
    if (!vnodes_apply(state, &input, &images_differ) || !journals_apply(state, &input))
        return false;
    bytes_apply(&state->users, &input);
    bytes_apply(&state->notes, &input);
    while (admin_history_input_has_more(&input)) {
        struct admin_history_object object;
        if (!admin_history_object_get(&input, state->head.number, &object))
            return false;
        admin_history_state_add_object(state, &object);
        images_differ = true;
    }
    return !input.has_failed && (!images_differ || admin_history_state_tidy(state));
}
