#include "shard/machine/format/database_table.h"

#define HAS_RECENT_SWAPS (UINT64_C(1) << 63)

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
    if (table->recent_count < SHARD_RECENT_SWAPS_MAX)
        table->recent_count++;
    memmove(table->recent + 1, table->recent, sizeof(table->recent) - sizeof(table->recent[0]));
    table->recent[0][0] = of_a;
    table->recent[0][1] = table->stored[a];
    while (table->count > 0 && table->stored[table->count - 1] == table->count - 1)
        table->count--;
    table->swaps++;
}

size_t shard_database_table_write(const struct shard_database_table *table,
                                  uint8_t at[SHARD_DATABASE_TABLE_SIZE_MAX])
{
    size_t size = 8, recent_size = table->recent_count * sizeof(table->recent[0]);
    base_put_le64(at, table->swaps | (recent_size > 0 ? HAS_RECENT_SWAPS : 0));
    if (recent_size > 0) {
        at[size++] = table->recent_count;
        memcpy(at + size, table->recent, recent_size);
        size += recent_size;
    }
    memcpy(at + size, table->stored, table->count);
    return size + table->count;
}

enum torc_status shard_database_table_read(struct base_bytes bytes,
                                           struct shard_database_table *ret_table)
{
    size_t at = 8;
    if (bytes.size < at)
        return TORC_DAMAGED;
    struct shard_database_table table = {.swaps = base_get_le64(bytes.data) & ~HAS_RECENT_SWAPS};
    if ((base_get_le64(bytes.data) & HAS_RECENT_SWAPS) != 0) {
        table.recent_count = bytes.size > at ? bytes.data[at++] : 0;
        size_t recent_size = table.recent_count * sizeof(table.recent[0]);
        if (recent_size == 0 || recent_size > sizeof(table.recent) || recent_size > bytes.size - at)
            return TORC_DAMAGED;
        memcpy(table.recent, bytes.data + at, recent_size);
        at += recent_size;
    }
    if (bytes.size - at > BASE_DATABASES_MAX)
        return TORC_DAMAGED;
    table.count = (uint16_t)(bytes.size - at);
    memcpy(table.stored, bytes.data + at, table.count);
    for (int number = 0; number < table.count; number++) {
        if (memchr(table.stored, number, table.count) == NULL)
            return TORC_DAMAGED;
    }
    *ret_table = table;
    return TORC_OK;
}
