#include "lib/wire/round.h"

#include <criterion/criterion.h>

#include "lib/base/version.h"
#include "tests/lib/round_steps.h"

static struct base_builder out, cuts;

static void begin(void)
{
    out = cuts = base_builder_empty(base_allocator_system());
}

static void end(void)
{
    base_builder_fini(&out);
    base_builder_fini(&cuts);
}

TestSuite(wire_round, .init = begin, .fini = end);

static struct base_bytes first_bytes(size_t size)
{
    return base_bytes_of(out.data, size);
}

Test(wire_round, a_prepare_needs_its_head_whole_positions_and_an_orderer)
{
    struct wire_round_prepare read,
        written = {3, 500, 50000, UINT64_MAX, base_bytes_of("\1\0\7\0", 4)};
    wire_round_prepare_write(&out, &written);
    cr_assert(wire_round_prepare_read(first_bytes(out.size), &read));
    cr_assert(read.orderer == 3 && read.patience_ms == 500 && read.timeout_ms == 50000 &&
              read.deadline == UINT64_MAX && base_bytes_equal(read.positions, written.positions));
    for (size_t size = 0; size < out.size; size++)
        cr_assert_eq(wire_round_prepare_read(first_bytes(size), &read), size == 16 || size == 18);
    out.data[0] = 0;
    cr_assert_not(wire_round_prepare_read(first_bytes(out.size), &read));
}

Test(wire_round, a_decision_needs_ascending_groups_and_all_that_it_counts)
{
    struct wire_round_decision read,
        written = {9, base_bytes_of("\1\0\0\0\4\0\0\0", 8), base_bytes_of("\2\0\5\0", 4),
                   base_bytes_of("\6\0\0\0\0\0\0\0", 8)};
    wire_round_decision_write(&out, &written);
    cr_assert(wire_round_decision_read(first_bytes(out.size), &read));
    cr_assert(read.deadline == 9 && base_bytes_equal(read.groups, written.groups) &&
              base_bytes_equal(read.cuts, written.cuts) &&
              base_bytes_equal(read.finished, written.finished));
    for (size_t size = 0; size < out.size; size++)
        cr_assert_eq(wire_round_decision_read(first_bytes(size), &read), size == out.size - 8);
    for (uint8_t first_group = 0; first_group <= 5; first_group++) {
        out.data[12] = first_group;
        cr_assert_eq(wire_round_decision_read(first_bytes(out.size), &read),
                     first_group > 0 && first_group < 4);
    }
}

Test(wire_round, a_decision_has_one_to_256_groups)
{
    for (uint32_t count = 0; count <= WIRE_GROUPS_MAX + 1; count++) {
        out.size = 0;
        wire_round_decision_write(
            &out, &(struct wire_round_decision){.groups = base_builder_bytes(&cuts)});
        cr_assert_eq(
            wire_round_decision_read(first_bytes(out.size), &(struct wire_round_decision){0}),
            count > 0 && count <= WIRE_GROUPS_MAX);
        base_put_le32(base_builder_grow(&cuts, 4), count + 1);
    }
}

Test(wire_round, a_list_has_whole_places_of_rounds)
{
    const struct wire_round_id id = wire_round_id_of((struct wire_client_id){1, 2}, 3);
    struct wire_round_place place;
    struct base_bytes list;
    uint32_t orderer;
    base_put_le32(base_builder_grow(&out, 4), 5);
    wire_round_cut_add(&cuts, 1, 2);
    wire_round_place_write(&out, &(struct wire_round_place){id, base_builder_bytes(&cuts)});
    wire_round_place_write(&out, &(struct wire_round_place){.id = id});
    for (size_t size = 0; size <= out.size; size++)
        cr_assert_eq(wire_round_commit_read(first_bytes(size), &orderer, &list),
                     size == 4 || size == 34 || size == out.size);
    cr_assert(orderer == 5 && wire_round_place_next(&list, &place));
    cr_assert(place.id.router.high == (1 | WIRE_ROUND_BIT) && place.id.router.low == 2 &&
              place.id.number == 3 && base_bytes_equal(place.cuts, base_builder_bytes(&cuts)));
    cr_assert(wire_round_place_next(&list, &place) && place.cuts.size == 0);
    cr_assert_not(wire_round_place_next(&list, &place));
    static const size_t needed[] = {0 /* orderer */, 11 /* the round's bit */, 20 /* number */};
    for (size_t i = 0; i < 3; i++) {
        uint8_t byte = out.data[needed[i]];
        out.data[needed[i]] = 0;
        cr_assert_not(wire_round_commit_read(first_bytes(out.size), &orderer, &list));
        out.data[needed[i]] = byte;
    }
}

Test(wire_round, adjacent_cuts_merge_and_empty_ones_vanish)
{
    wire_round_cut_add(&cuts, 0, 0);
    wire_round_cut_add(&cuts, 1, 3);
    wire_round_cut_add(&cuts, 3, 4);
    wire_round_cut_add(&cuts, 5, 5);
    wire_round_cut_add(&cuts, 6, 7);
    cr_assert_eq(cuts.size, 2 * WIRE_ROUND_CUT_SIZE);
    for (uint16_t stride = 1; stride <= 6; stride++) {
        struct base_bytes rest = base_builder_bytes(&cuts);
        for (uint16_t position = 0; position < 9; position += stride)
            cr_assert_eq(wire_round_is_cut(&rest, position), "-xxx--x--"[position] == 'x');
    }
}

/* ---- Requests ---- */

static struct wire_request request;

static bool is_read(const struct wire_op *ops, uint16_t count, uint8_t flags)
{
    static const struct wire_limits limits = {16, 16, 1024};
    static uint8_t bytes[1024];
    size_t size = wire_request_begin(bytes, sizeof(bytes), (struct wire_client_id){1, 2}, 1, 1, 0);
    for (uint16_t i = 0; i < count; i++)
        size += wire_op_write(bytes + size, sizeof(bytes) - size, &ops[i]);
    wire_request_end(bytes, size, count);
    bytes[1] = flags;
    return wire_request_read(base_bytes_of(bytes, size), &limits, &request) == TORC_OK;
}

Test(wire_round, a_step_comes_first_and_has_a_position_for_each_operation)
{
    const struct wire_op put = {.type = WIRE_OP_PUT, .key = base_bytes_text("k")};
    const struct round_name round = {.orderer = 1, .number = 1};
    struct round_step step = round_step_prepare(round, 2, (struct wire_op[]){put, put}, 2);
    step.ops[3] = put;
    cr_assert(!is_read(step.ops, 2, 0) && !is_read(step.ops, 4, 0) && is_read(step.ops, 3, 0));
    cr_assert(wire_request_is_of_round(&request) && wire_request_fits_level(&request, 24) &&
              !wire_request_fits_level(&request, 23));
    cr_assert_not(is_read((struct wire_op[]){put, step.ops[0], put}, 3, 0));
    step = round_step_commit(round, 2, base_bytes_of(NULL, 0));
    step.ops[1] = put;
    cr_assert(is_read(step.ops, 1, 0) && !is_read(step.ops, 2, 0));
    cr_assert_not(is_read(round_step_commit(round, 0, base_bytes_of(NULL, 0)).ops, 1, 0));
    cr_assert_not(
        is_read(round_step_decide(round, (struct round_choice){{0}, 0, 0, {0}}).ops, 1, 0));
}

Test(wire_round, no_stale_read_passes_parts_and_only_a_value_is_small)
{
    struct wire_op put = {.type = WIRE_OP_PUT, .key = base_bytes_text("k")};
    struct wire_op get = {.type = WIRE_OP_GET, .key = put.key};
    cr_assert(is_read(&put, 1, WIRE_REQUEST_PASSES_PARTS) && request.passes_parts &&
              request.flags == 0);
    cr_assert(is_read(&get, 1, WIRE_REQUEST_PASSES_PARTS | WIRE_REQUEST_BOUNDED));
    cr_assert_not(is_read(&get, 1, WIRE_REQUEST_PASSES_PARTS | WIRE_REQUEST_STALE));
    put.flags = get.flags = WIRE_OP_SMALL;
    cr_assert(!is_read(&put, 1, 0) && is_read(&get, 1, 0));
    cr_assert(wire_request_fits_level(&request, 24) && !wire_request_fits_level(&request, 23));
}

Test(wire_round, ranges_and_moves_of_pages_need_level_24)
{
    static const enum wire_op_type types[] = {WIRE_OP_CALL_READ, WIRE_OP_CALL_WRITE,
                                              WIRE_OP_CALL_ADD,  WIRE_OP_DELETE,
                                              WIRE_OP_STORE,     WIRE_OP_STORE_ADD};
    for (size_t i = 0; i < sizeof(types) / sizeof(types[0]); i++) {
        struct wire_op op = {.type = types[i], .key = base_bytes_text("k")};
        cr_assert(is_read(&op, 1, 0) && wire_request_fits_level(&request, 23));
        op.flags = i < 3 ? WIRE_OP_RANGE : WIRE_OP_MOVES_PAGES;
        cr_assert(is_read(&op, 1, 0) && !wire_request_fits_level(&request, 23));
    }
}
