/* Reads the group's own rows of one kind when the machine opens. */
#include "shard/machine/state/state_int.h"

enum torc_status shard_state_version_check(struct base_bytes value, size_t size_min)
{
    if (value.size < size_min)
        return TORC_DAMAGED;
    if (value.data[0] == SHARD_STATE_VERSION)
        return TORC_OK;
    return value.data[0] > SHARD_STATE_VERSION ? TORC_NEWER : TORC_DAMAGED;
}

struct base_bytes shard_state_row_key(const struct shard_machine *machine, char letter,
                                      uint8_t at[SHARD_KEY_STATE_SIZE])
{
    uint8_t end[SHARD_KEY_STATE_SIZE];
    shard_key_letter_write(at, end, machine->config.group, letter);
    return base_bytes_of(at, SHARD_KEY_STATE_SIZE);
}

enum torc_status shard_state_row_load(struct shard_machine *machine, char letter,
                                      enum torc_status (*load)(struct shard_machine *machine,
                                                               struct base_bytes value))
{
    uint8_t key[SHARD_KEY_STATE_SIZE];
    struct store_value row;
    enum torc_status status =
        store_kv_get(machine->kv, NULL, shard_state_row_key(machine, letter, key), &row);
    if (status != TORC_OK)
        return status == TORC_NOT_FOUND ? TORC_OK : status;
    status = load(machine, row.bytes);
    store_value_release(&row);
    return status;
}

enum torc_status shard_state_rows_load(struct shard_machine *machine, char letter,
                                       enum torc_status (*load)(struct shard_machine *machine,
                                                                struct base_bytes key,
                                                                struct base_bytes value))
{
    uint8_t first[SHARD_KEY_STATE_SIZE], end[SHARD_KEY_STATE_SIZE];
    shard_key_letter_write(first, end, machine->config.group, letter);
    struct store_iterator *iterator = store_kv_iterate(
        machine->kv, NULL, base_bytes_of(first, sizeof(first)), base_bytes_of(end, sizeof(end)));
    struct base_bytes key, value;
    enum torc_status status;
    while ((status = store_iterator_next(iterator, &key, &value)) == TORC_OK) {
        status = load(machine, key, value);
        if (status != TORC_OK)
            break;
    }
    store_iterator_free(iterator);
    return status == TORC_NOT_FOUND ? TORC_OK : status;
}
