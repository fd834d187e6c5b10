/* Hands each of the leader's own operations to the function that its row in lib/wire/ops.def names. */
#include "shard/machine/expiry/expiry_int.h"
#include "shard/machine/machine_int.h"
#include "shard/machine/requests/load.h"
#include "shard/machine/state/counts_int.h"
#include "shard/machine/state/names_int.h"
#include "shard/machine/txn/rounds_int.h"
#include "shard/machine/vnodes/vnodes_int.h"

static bool always_fits(const struct shard_machine *machine, const struct wire_op *op)
{
    (void)machine;
    (void)op;
    return true;
}

static bool move_fits(const struct shard_machine *machine, const struct wire_op *op)
{
    return shard_move_fits(machine, op->value);
}

/* The entry's stamp has already moved the clock. */
static enum torc_status tick_run(struct shard_run *run, const struct wire_op *op)
{
    (void)run;
    (void)op;
    return TORC_OK;
}

static enum torc_status settings_run(struct shard_run *run, const struct wire_op *op)
{
    const struct shard_settings before = run->machine->settings;
    enum torc_status status = shard_settings_run(run, op);
    shard_load_settings_changed(run, &before);
    shard_note_unversioned(run->machine); /* The settings may have kept expired keys alive. */
    return status;
}

struct functions {
    shard_fits_function *fits; /* Both are NULL for a client's operation. */
    shard_run_function *run;
};

#define FUNCTIONS_OF_ON_KEY(use, cost, run)     NULL, NULL
#define FUNCTIONS_OF_ON_PAGES()                 NULL, NULL
#define FUNCTIONS_OF_ON_GROUP(kind, run)        NULL, NULL
#define FUNCTIONS_OF_BY_LEADER(kind, fits, run) fits, run

static const struct functions functions[] = {
#define OP(name, number, level, effect, answers, shape, how) [name] = {FUNCTIONS_OF_##how},
#include "lib/wire/ops.def"
#undef OP
};

bool shard_op_fits(const struct shard_machine *machine, const struct wire_op *op)
{
    return functions[op->type].fits == NULL || functions[op->type].fits(machine, op);
}

enum torc_status shard_leader_op_run(struct shard_run *run, const struct wire_op *op)
{
    TORC_ASSERT(functions[op->type].run != NULL);
    return functions[op->type].run(run, op);
}
