#include "lib/wire/round.h"

enum { DECISION_HEAD_SIZE = 12 };

/* Takes `size` bytes from the front of `rest`, which has that many. */
static struct base_bytes take(struct base_bytes *rest, size_t size)
{
    struct base_bytes taken = base_bytes_of(rest->data, size);
    *rest = base_bytes_of(rest->data + size, rest->size - size);
    return taken;
}

/* ---- Reading ---- */

bool wire_round_prepare_read(struct base_bytes value, struct wire_round_prepare *ret_prepare)
{
    if (value.size < WIRE_ROUND_PREPARE_HEAD_SIZE || value.size % 2 != 0)
        return false;
    const uint8_t *head = take(&value, WIRE_ROUND_PREPARE_HEAD_SIZE).data;
    *ret_prepare =
        (struct wire_round_prepare){base_get_le32(head), base_get_le16(head + 4),
                                    base_get_le16(head + 6), base_get_le64(head + 8), value};
    return ret_prepare->orderer != 0;
}

static bool groups_ascend(struct base_bytes groups)
{
    uint32_t last = 0;
    for (size_t at = 0; at < groups.size; at += 4) {
        if (base_get_le32(groups.data + at) <= last)
            return false;
        last = base_get_le32(groups.data + at);
    }
    return true;
}

bool wire_round_decision_read(struct base_bytes value, struct wire_round_decision *ret_decision)
{
    if (value.size < DECISION_HEAD_SIZE)
        return false;
    const uint8_t *head = take(&value, DECISION_HEAD_SIZE).data;
    size_t group_count = base_get_le16(head + 8);
    size_t cuts_size = WIRE_ROUND_CUT_SIZE * (size_t)base_get_le16(head + 10);
    if (group_count == 0 || group_count > WIRE_GROUPS_MAX ||
        value.size < 4 * group_count + cuts_size)
        return false;
    ret_decision->deadline = base_get_le64(head);
    ret_decision->groups = take(&value, 4 * group_count);
    ret_decision->cuts = take(&value, cuts_size);
    ret_decision->finished = value;
    return value.size % 8 == 0 && groups_ascend(ret_decision->groups);
}

bool wire_round_place_next(struct base_bytes *list, struct wire_round_place *ret_place)
{
    if (list->size < WIRE_ROUND_PLACE_HEAD_SIZE)
        return false;
    const uint8_t *head = list->data;
    const struct wire_round_id id = {{base_get_le64(head), base_get_le64(head + 8)},
                                     base_get_le64(head + 16)};
    size_t cuts_size = WIRE_ROUND_CUT_SIZE * (size_t)base_get_le16(head + 24);
    if (list->size < WIRE_ROUND_PLACE_HEAD_SIZE + cuts_size || id.number == 0 ||
        (id.router.high & WIRE_ROUND_BIT) == 0)
        return false;
    (void)take(list, WIRE_ROUND_PLACE_HEAD_SIZE);
    *ret_place = (struct wire_round_place){id, take(list, cuts_size)};
    return true;
}

bool wire_round_list_is_valid(struct base_bytes list)
{
    for (struct wire_round_place place; wire_round_place_next(&list, &place);)
        continue;
    return list.size == 0;
}

bool wire_round_commit_read(struct base_bytes value, uint32_t *ret_orderer,
                            struct base_bytes *ret_list)
{
    if (value.size < 4)
        return false;
    *ret_orderer = base_get_le32(take(&value, 4).data);
    *ret_list = value;
    return *ret_orderer != 0 && wire_round_list_is_valid(value);
}

bool wire_round_is_cut(struct base_bytes *cuts, uint16_t position)
{
    while (cuts->size > 0 && base_get_le16(cuts->data + 2) <= position)
        (void)take(cuts, WIRE_ROUND_CUT_SIZE);
    return cuts->size > 0 && base_get_le16(cuts->data) <= position;
}

/* ---- Writing ---- */

void wire_round_prepare_write(struct base_builder *out, const struct wire_round_prepare *prepare)
{
    uint8_t *head = base_builder_grow(out, WIRE_ROUND_PREPARE_HEAD_SIZE);
    base_put_le32(head, prepare->orderer);
    base_put_le16(head + 4, prepare->patience_ms);
    base_put_le16(head + 6, prepare->timeout_ms);
    base_put_le64(head + 8, prepare->deadline);
    base_builder_append(out, prepare->positions);
}

void wire_round_decision_write(struct base_builder *out, const struct wire_round_decision *decision)
{
    uint8_t *head = base_builder_grow(out, DECISION_HEAD_SIZE);
    base_put_le64(head, decision->deadline);
    base_put_le16(head + 8, (uint16_t)(decision->groups.size / 4));
    base_put_le16(head + 10, (uint16_t)(decision->cuts.size / WIRE_ROUND_CUT_SIZE));
    base_builder_append(out, decision->groups);
    base_builder_append(out, decision->cuts);
    base_builder_append(out, decision->finished);
}

void wire_round_place_write(struct base_builder *out, const struct wire_round_place *place)
{
    uint8_t *head = base_builder_grow(out, WIRE_ROUND_PLACE_HEAD_SIZE);
    base_put_le64(head, place->id.router.high);
    base_put_le64(head + 8, place->id.router.low);
    base_put_le64(head + 16, place->id.number);
    base_put_le16(head + 24, (uint16_t)(place->cuts.size / WIRE_ROUND_CUT_SIZE));
    base_builder_append(out, place->cuts);
}

void wire_round_cut_add(struct base_builder *cuts, uint16_t first, uint16_t end)
{
    if (first == end)
        return;
    if (cuts->size == 0 || base_get_le16(cuts->data + cuts->size - 2) != first)
        base_put_le16(base_builder_grow(cuts, WIRE_ROUND_CUT_SIZE), first);
    base_put_le16(cuts->data + cuts->size - 2, end);
}
