#include "shard/machine/rows/changes.h"

#include "lib/base/mutant.h"
#include "shard/machine/rows/rows_int.h"

void shard_machine_note_changes(struct shard_machine *machine, struct shard_changes *changes)
{
    machine->changes = changes;
}

void shard_machine_note_expiries(struct shard_machine *machine, struct base_builder *expiries)
{
    machine->expiries = expiries;
}

void shard_changes_origin(const struct shard_machine *machine, const struct wire_request *request)
{
    if (machine->changes != NULL)
        machine->changes->origin = (struct wire_change){
            .kind = WIRE_CHANGE_ORIGIN, .a = request->client.low, .b = request->number};
}

void shard_changes_all(const struct shard_machine *machine)
{
    struct shard_changes *changes = machine->changes;
    if (changes == NULL || changes->has_all)
        return;
    changes->has_all = true;
    wire_change_append(&changes->list, &(struct wire_change){.kind = WIRE_CHANGE_ALL});
}

void shard_changes_vnode(const struct shard_machine *machine, uint32_t vnode)
{
    const struct wire_change change = {
        .kind = WIRE_CHANGE_VNODE, .a = vnode, .b = shard_vnode_state(machine, vnode)->move.to};
    if (machine->changes != NULL && !TORC_MUTANT(VNODE_UNREPORTED))
        wire_change_append(&machine->changes->list, &change);
}

static void key_append(const struct shard_machine *machine, struct base_builder *list,
                       enum wire_change_kind kind, struct base_key key)
{
    const struct wire_change change = {.kind = kind,
                                       .database =
                                           shard_database_given(&machine->databases, key.database),
                                       .name = key.name};
    wire_change_append(list, &change);
}

static void key_written(const struct shard_machine *machine, struct base_key key)
{
    struct shard_changes *changes = machine->changes;
    if (key.kind == BASE_KEY_TABLE || key.kind == BASE_KEY_FLUSH ||
        changes->list.size >= SHARD_CHANGES_SIZE_MAX)
        shard_changes_all(machine);
    if (key.kind != BASE_KEY_NAMED || changes->has_all)
        return;
    if (changes->origin.a != changes->listed_a || changes->origin.b != changes->listed_b)
        wire_change_append(&changes->list, &changes->origin);
    changes->listed_a = changes->origin.a;
    changes->listed_b = changes->origin.b;
    key_append(machine, &changes->list, WIRE_CHANGE_WRITTEN, key);
}

static void expiry_append(const struct shard_machine *machine, enum wire_change_kind kind,
                          struct base_key key)
{
    struct shard_changes *changes = machine->changes;
    if (machine->expiries != NULL)
        key_append(machine, machine->expiries, kind, key);
    if (changes == NULL)
        return;
    if (changes->list.size >= 2 * (size_t)SHARD_CHANGES_SIZE_MAX) {
        shard_changes_all(machine);
        return;
    }
    key_append(machine, &changes->list, kind, key);
    if (kind != WIRE_CHANGE_EXPIRED) /* Older routers see another origin (lib/wire/changes.h). */
        changes->listed_a = changes->listed_b = UINT64_MAX;
}

void shard_changes_fields(const struct shard_machine *machine, struct base_bytes key)
{
    expiry_append(machine, WIRE_CHANGE_FIELDS_EXPIRED, base_key_read(key));
}

void shard_changes_row(const struct shard_machine *machine, uint64_t token, struct base_bytes key,
                       const struct shard_row *old, bool is_deleted)
{
    const struct shard_changes *changes = machine->changes;
    struct base_key read = base_key_read(key);
    /* The rows of other vnodes are copies of a move. */
    if (!shard_vnode_owned(machine, ring_vnode(token, machine->config.vnode_bits)))
        return;
    bool is_flushed = old != NULL && old->flushed != 0;
    if (is_deleted && (is_flushed || read.kind == BASE_KEY_FLUSH)) /* The flush was reported. */
        return;
    bool has_expired =
        old != NULL && old->stored && !old->live && !is_flushed && read.kind == BASE_KEY_NAMED;
    if (has_expired)
        expiry_append(machine,
                      old->ended_by_fields ? WIRE_CHANGE_ALL_FIELDS_EXPIRED : WIRE_CHANGE_EXPIRED,
                      read);
    if (changes != NULL && !changes->is_commit && !(has_expired && is_deleted))
        key_written(machine, read);
}

void shard_changes_prepared(const struct shard_machine *machine, const struct wire_request *request)
{
    struct base_bytes state_key, row;
    if (machine->changes == NULL || TORC_MUTANT(PREPARE_UNREPORTED))
        return;
    shard_changes_origin(machine, request);
    for (size_t cursor = 0; store_batch_next(machine->tentative, &cursor, &state_key, &row);)
        key_written(machine, base_key_read(base_bytes_of(state_key.data + SHARD_KEY_DATA_SIZE,
                                                         state_key.size - SHARD_KEY_DATA_SIZE)));
}

void shard_changes_may_write(const struct shard_machine *machine, struct base_bytes key)
{
    if (machine->changes != NULL && !TORC_MUTANT(PREPARE_UNREPORTED))
        key_written(machine, base_key_read(key));
}

void shard_changes_commit(const struct shard_machine *machine, bool begins)
{
    if (machine->changes != NULL)
        machine->changes->is_commit = begins;
}

void shard_vnode_written(const struct shard_machine *machine, uint64_t token, struct base_bytes key)
{
    uint32_t vnode = ring_vnode(token, machine->config.vnode_bits);
    if (machine->watch.vnodes[vnode])
        machine->watch.watcher.written(machine->watch.watcher.context, vnode, key);
}
