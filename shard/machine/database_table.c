#include "shard/machine/database_table.h"

uint8_t shard_database_stored(const struct shard_database_table *table, uint8_t given)
{
    return given < table->count ? table->stored[given] : given;
}

uint8_t shard_database_given(const struct shard_database_table *table, uint8_t stored)
{
    const uint8_t *at = memchr(table->stored, stored, table->count);
    return at == NULL ? stored : (uint8_t)(at - table->stored);
}

void shard_database_table_swap(struct shard_database_table *table, uint8_t a, uint8_t b)
{
    for (; table->count <= a || table->count <= b; table->count++)
        table->stored[table->count] = (uint8_t)table->count;
    uint8_t of_a = table->stored[a];
    table->stored[a] = table->stored[b];
    table->stored[b] = of_a;
    while (table->count > 0 && table->stored[table->count - 1] == table->count - 1)
        table->count--;
    table->swaps++;
}

size_t shard_database_table_write(const struct shard_database_table *table,
                                  uint8_t at[SHARD_DATABASE_TABLE_SIZE_MAX])
{
    base_put_le64(at, table->swaps);
    memcpy(at + 8, table->stored, table->count);
    return 8 + (size_t)table->count;
}

enum torc_status shard_database_table_read(struct base_bytes bytes,
                                           struct shard_database_table *ret_table)
{
    if (bytes.size < 8 || bytes.size > SHARD_DATABASE_TABLE_SIZE_MAX)
        return TORC_DAMAGED;
    struct shard_database_table table = {.swaps = base_get_le64(bytes.data),
                                         .count = (uint16_t)(bytes.size - 8)};
    memcpy(table.stored, bytes.data + 8, table.count);
    for (int number = 0; number < table.count; number++) {
        if (memchr(table.stored, number, table.count) == NULL)
            return TORC_DAMAGED;
    }
    *ret_table = table;
    return TORC_OK;
}
