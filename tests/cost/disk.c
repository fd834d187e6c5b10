#include "tests/cost/disk.h"

#include "shard/store/state/kv_int.h"
#include "tests/sim/store/sim_kv.h"

enum { ROWS_AT_ONCE = 4, ALWAYS_PPM = 1000000 };

static struct {
    const struct base_allocator *allocator;
    struct store_kv *kv;
    const struct store_kv_table *own_table;
    struct store_kv_table table;
    struct store_fetch **queue;
    size_t first, end, capacity;
    uint32_t round_ms;
} disk;

static void fetch_queue(struct store_kv *kv, struct store_fetch *fetch)
{
    (void)kv;
    disk.queue = base_array_reserve(disk.allocator, disk.queue, &disk.capacity, disk.end + 1,
                                    sizeof(struct store_fetch *));
    disk.queue[disk.end++] = fetch;
}

static void fetch_wait(struct store_kv *kv)
{
    (void)kv;
    (void)cost_disk_read();
}

struct store_kv *cost_disk_new(const struct base_allocator *allocator)
{
    disk.allocator = allocator;
    disk.kv = store_sim_kv_new(allocator, 1 /* seed */);
    disk.own_table = disk.kv->table;
    disk.table = *disk.own_table;
    disk.table.fetch = fetch_queue;
    disk.table.fetch_wait = fetch_wait;
    disk.kv->table = &disk.table;
    return disk.kv;
}

void cost_disk_go_cold(uint32_t round_ms)
{
    disk.round_ms = round_ms;
    store_sim_kv_faults_set(disk.kv, (struct store_sim_kv_faults){.miss_ppm = ALWAYS_PPM});
}

static bool is_fetching(void)
{
    return disk.first < disk.end;
}

bool cost_disk_is_reading(void)
{
    return is_fetching() || store_sim_kv_is_reading(disk.kv);
}

uint32_t cost_disk_read(void)
{
    uint32_t ms = is_fetching() ? disk.round_ms : 0;
    for (int i = 0; i < ROWS_AT_ONCE && is_fetching(); i++)
        disk.own_table->fetch(disk.kv, disk.queue[disk.first++]);
    store_sim_kv_reads_end(disk.kv, ALWAYS_PPM);
    return ms;
}
