/* Chooses operations on owned keys, with all their conditions, expiries and flags. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "tests/sim/owned_keys.h"
#include "tests/sim/owned_model.h"
#include "tests/sim/sim.h"

enum {
    OWNED_TEXT_MAX = 40,
    OWNED_OFFSET_MAX = 120,
    OWNED_TTL_MS_MAX = 3000,
    OWNED_COMPARED_MAX = 1000, /* Larger values are not compared by a condition. */
    OWNED_CHECK_PER_MILLE = 250,
};

static const char letters[] = OWNED_LETTERS;

static void draw_text(struct sim *sim, struct sim_task *task, size_t at)
{
    char *text = (char *)task->value + at;
    int size = 0;
    switch (sim_draw(sim, 0, 3)) {
    case 0:
        size = snprintf(text, OWNED_TEXT_MAX, "%" PRId64, (int64_t)sim_draw(sim, 0, 2000) - 1000);
        break;
    case 1: {
        unsigned fraction = (unsigned)sim_draw(sim, 1, 99);
        size = snprintf(text, OWNED_TEXT_MAX, "%" PRId64 ".%u",
                        (int64_t)sim_draw(sim, 1, 200) - 100, fraction);
        break;
    }
    default:
        for (uint64_t left = sim_draw(sim, 0, OWNED_TEXT_MAX); left > 0; left--)
            text[size++] = letters[sim_draw(sim, 0, sizeof(letters) - 2)];
    }
    task->op.value = base_bytes_of(task->value, at + (size_t)size);
}

static void draw_condition(struct sim *sim, struct sim_task *task, const struct sim_owned *owned)
{
    struct wire_op *op = &task->op;
    size_t at = 0;
    op->condition = (enum wire_condition)sim_draw(sim, WIRE_IF_ALWAYS, WIRE_IF_VALUE);
    bool fits = owned->size + OWNED_TEXT_MAX <= sim->options.limits.value_size_max &&
                owned->size <= OWNED_COMPARED_MAX;
    bool checks = op->type == WIRE_OP_CHECK;
    if ((op->condition == WIRE_IF_VERSION && !owned->present) ||
        (op->condition == WIRE_IF_VALUE && !fits) ||
        (op->type == WIRE_OP_DELETE && op->condition < WIRE_IF_VERSION) ||
        (checks && op->condition == WIRE_IF_ALWAYS))
        op->condition = checks ? WIRE_IF_PRESENT : WIRE_IF_ALWAYS;
    if (op->condition == WIRE_IF_VERSION)
        op->a = owned->version + (sim_chance(sim, 300) ? 1 : 0);
    if (op->condition == WIRE_IF_VALUE) {
        memcpy(task->value, owned->value, at = owned->size);
        if (at > 0 && sim_chance(sim, 300))
            task->value[0] ^= 1;
        op->a = op->type == WIRE_OP_PUT ? at : 0;
        op->value = base_bytes_of(task->value, at);
    }
    if (op->type == WIRE_OP_PUT)
        draw_text(sim, task, at);
}

static void draw_expiry(struct sim *sim, struct wire_op *op)
{
    op->expiry_mode = (enum wire_expiry_mode)sim_draw(sim, WIRE_EXPIRY_NONE, WIRE_EXPIRY_RELATIVE);
    if (op->type == WIRE_OP_EXPIRE) {
        op->expiry_mode = WIRE_EXPIRY_RELATIVE;
        op->condition =
            sim_chance(sim, 300)
                ? WIRE_IF_ALWAYS
                : (enum wire_condition)sim_draw(sim, WIRE_IF_NO_EXPIRY, WIRE_IF_EXPIRY_EARLIER);
    }
    if (op->expiry_mode == WIRE_EXPIRY_RELATIVE)
        op->b = sim_chance(sim, 50) ? (uint64_t)-7 : sim_draw(sim, 1, OWNED_TTL_MS_MAX);
}

static void draw_range(struct sim *sim, struct wire_op *op)
{
    op->a = sim_draw(sim, 0, 2 * OWNED_OFFSET_MAX) - OWNED_OFFSET_MAX;
    op->b = sim_draw(sim, 0, 2 * OWNED_OFFSET_MAX) - OWNED_OFFSET_MAX;
    if (op->type != WIRE_OP_GET_RANGE && sim_chance(sim, 500))
        op->flags |= WIRE_OP_BITS;
    if (op->type != WIRE_OP_BIT_POSITION)
        return;
    op->flags |= sim_chance(sim, 500) ? WIRE_OP_ONE : 0;
    if ((op->flags & WIRE_OP_BITS) == 0 && sim_chance(sim, 500)) {
        op->flags |= WIRE_OP_NO_END;
        op->b = 0;
    }
}

static void draw_old(struct sim *sim, struct wire_op *op)
{
    op->flags |= sim_chance(sim, 300) ? WIRE_OP_RETURN_OLD : 0;
}

/* Returns true if the result of an addition is certain, whether the value expires before it or
 * not. */
static bool may_add(const struct sim_owned *owned)
{
    int64_t integer, hundredths;
    return !owned->present || owned_number_of(owned, &integer, &hundredths) != OWNED_UNSURE;
}

static void draw_part(struct sim *sim, struct sim_task *task)
{
    struct wire_op *op = &task->op;
    if (op->type == WIRE_OP_SET_BIT) {
        op->a = sim_draw(sim, 0, 8 * OWNED_OFFSET_MAX);
        op->b = sim_draw(sim, 0, 1);
        return;
    }
    draw_text(sim, task, 0);
    op->a = op->type == WIRE_OP_SET_RANGE ? sim_draw(sim, 0, OWNED_OFFSET_MAX) : 0;
}

static void draw_added(struct sim *sim, struct sim_task *task)
{
    int64_t added = (int64_t)sim_draw(sim, 0, 2000) - 1000;
    if (task->op.type == WIRE_OP_ADD)
        task->op.a = (uint64_t)added;
    else
        task->op.value = base_bytes_of(
            task->value, owned_write_hundredths(added, (char *)task->value, sizeof(task->value)));
}

/* Draws everything but the operation's type. */
static void draw_rest(struct sim *sim, struct sim_task *task, const struct sim_owned *owned)
{
    switch (task->op.type) {
    case WIRE_OP_PUT:
        draw_condition(sim, task, owned);
        draw_expiry(sim, &task->op);
        draw_old(sim, &task->op);
        return;
    case WIRE_OP_DELETE:
        draw_condition(sim, task, owned);
        draw_old(sim, &task->op);
        return;
    case WIRE_OP_EXPIRE:
        draw_expiry(sim, &task->op);
        draw_old(sim, &task->op);
        return;
    case WIRE_OP_PERSIST:
        draw_old(sim, &task->op);
        return;
    case WIRE_OP_ADD:
    case WIRE_OP_ADD_DECIMAL:
        draw_added(sim, task);
        return;
    case WIRE_OP_APPEND:
    case WIRE_OP_SET_RANGE:
    case WIRE_OP_SET_BIT:
        draw_part(sim, task);
        return;
    case WIRE_OP_GET_RANGE:
    case WIRE_OP_BIT_COUNT:
    case WIRE_OP_BIT_POSITION:
        draw_range(sim, &task->op);
        return;
    default:
        return;
    }
}

static void draw_op(struct sim *sim, struct sim_task *task, const struct sim_owned *owned)
{
    static const enum wire_op_type types[] = {
        WIRE_OP_GET,     WIRE_OP_GET,       WIRE_OP_STAT,         WIRE_OP_PUT,
        WIRE_OP_PUT,     WIRE_OP_DELETE,    WIRE_OP_ADD,          WIRE_OP_ADD_DECIMAL,
        WIRE_OP_APPEND,  WIRE_OP_SET_RANGE, WIRE_OP_SET_BIT,      WIRE_OP_EXPIRE,
        WIRE_OP_PERSIST, WIRE_OP_GET_RANGE, WIRE_OP_BIT_POSITION, WIRE_OP_BIT_COUNT,
    };
    enum wire_op_type type = types[sim_draw(sim, 0, sizeof(types) / sizeof(types[0]) - 1)];
    if ((type == WIRE_OP_ADD || type == WIRE_OP_ADD_DECIMAL) && !may_add(owned))
        type = WIRE_OP_GET;
    task->op.type = type;
    draw_rest(sim, task, owned);
}

/* RESP and the library's replies do not tell the group's clock. */
bool own_choose(struct sim *sim, struct sim_task *task, struct sim_key *key, bool may_check)
{
    const struct sim_router *router = &sim->routers[sim->clients[task->client].router];
    if (key->owned.busy || router->is_whole || router->library != NULL)
        return false;
    key->owned.busy = task->owns_key = true;
    if (may_check && sim_chance(sim, OWNED_CHECK_PER_MILLE)) {
        task->op.type = WIRE_OP_CHECK;
        draw_condition(sim, task, &key->owned);
    } else if (!task->is_final) {
        draw_op(sim, task, &key->owned);
    }
    return true;
}
