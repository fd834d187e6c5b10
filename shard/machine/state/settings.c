#include "shard/machine/state/settings.h"

#include "shard/machine/state/state_int.h"

enum torc_status shard_settings_open(struct shard_machine *machine)
{
    uint8_t key[SHARD_KEY_STATE_SIZE];
    shard_key_settings_write(key, machine->config.group);
    struct store_value value;
    enum torc_status status =
        store_kv_get(machine->kv, NULL, base_bytes_of(key, sizeof(key)), &value);
    if (status == TORC_NOT_FOUND)
        return TORC_OK;
    if (status != TORC_OK)
        return status;
    status = shard_settings_read(value.bytes, &machine->settings);
    store_value_release(&value);
    return status;
}

void shard_settings_request_write(uint8_t at[SHARD_SETTINGS_REQUEST_SIZE],
                                  const struct shard_settings *settings)
{
    uint8_t value[WIRE_LIMITS_SIZE];
    base_put_le32(value, settings->limits.key_size_max);
    base_put_le32(value + 4, settings->limits.value_size_max);
    base_put_le32(value + 8, settings->limits.request_size_max);
    const struct wire_op op = {.type = WIRE_OP_SETTINGS,
                               .a = settings->version,
                               .b = settings->is_loading,
                               .value = base_bytes_of(value, sizeof(value))};
    size_t size = shard_internal_write(&op, at, SHARD_SETTINGS_REQUEST_SIZE);
    TORC_ASSERT(size == SHARD_SETTINGS_REQUEST_SIZE);
}

static struct wire_limits limits_of(const struct wire_op *op)
{
    TORC_ASSERT(op->value.size == WIRE_LIMITS_SIZE);
    const uint8_t *at = op->value.data;
    return (struct wire_limits){base_get_le32(at), base_get_le32(at + 4), base_get_le32(at + 8)};
}

bool shard_settings_fit(const struct shard_machine *machine, const struct wire_op *op)
{
    (void)machine;
    struct wire_limits limits = limits_of(op);
    return limits.key_size_max > 0 && limits.key_size_max <= UINT16_MAX &&
           limits.value_size_max > 0 && limits.request_size_max > limits.value_size_max;
}

enum torc_status shard_settings_run(struct shard_run *run, const struct wire_op *op)
{
    struct shard_machine *machine = run->machine;
    if (op->a <= machine->settings.version)
        return TORC_OK;
    machine->settings = (struct shard_settings){
        .version = op->a, .limits = limits_of(op), .is_loading = op->b != 0};
    uint8_t key[SHARD_KEY_STATE_SIZE], value[SHARD_SETTINGS_SIZE];
    shard_key_settings_write(key, machine->config.group);
    shard_settings_write(value, &machine->settings);
    shard_run_put(run, base_bytes_of(key, sizeof(key)), base_bytes_of(value, sizeof(value)));
    return TORC_OK;
}
