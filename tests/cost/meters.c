#include "tests/cost/meters.h"

#include <string.h>

#include "tests/cost/planted.h"
#include "tests/sim/planted/wrap.h"

enum { BYTES_PER_WORK = 16 };

struct cost_counts cost_counts;
const char *const cost_meter_names[] = {"rounds", "disk rounds", "rows",
                                        "bytes",  "router work", "node work"};

static uint64_t work; /* Since the last change of the meter. */
static enum cost_meter work_meter = COST_METER_COUNT;
static const struct store_kv *counted_kv;

/* ---- Work ---- */

void cost_work_goes_to(enum cost_meter meter)
{
    if (work_meter != COST_METER_COUNT)
        cost_counts.of[work_meter] += work;
    work = 0;
    work_meter = meter;
}

/* The compiler calls it in each basic block. */
void cost_block_count(void) __asm__("__sanitizer_cov_trace_pc");
void cost_block_count(void)
{
    work++;
}

WRAP(memcpy);
void *wrapped_memcpy(void *to, const void *from, size_t size)
{
    work += size / BYTES_PER_WORK;
    return real_memcpy(to, from, size);
}

WRAP(memmove);
void *wrapped_memmove(void *to, const void *from, size_t size)
{
    work += size / BYTES_PER_WORK;
    return real_memmove(to, from, size);
}

WRAP(memset);
void *wrapped_memset(void *to, int byte, size_t size)
{
    work += size / BYTES_PER_WORK;
    return real_memset(to, byte, size);
}

/* A comparison ends at the first difference, which usually comes early. */
WRAP(memcmp);
int wrapped_memcmp(const void *a, const void *b, size_t size)
{
    int order = real_memcmp(a, b, size);
    work += order == 0 ? size / BYTES_PER_WORK : 0;
    return order;
}

/* ---- Rows ---- */

void cost_rows_come_from(const struct store_kv *kv)
{
    counted_kv = kv;
}

static enum torc_status get_count(const struct store_kv *kv, enum torc_status status,
                                  const struct store_value *value)
{
    if (kv == counted_kv) {
        cost_counts.of[COST_ROWS]++;
        cost_counts.of[COST_BYTES] += status == TORC_OK ? value->bytes.size : 0;
    }
    return status;
}

WRAP(store_kv_get);
enum torc_status wrapped_store_kv_get(struct store_kv *kv, const struct store_snapshot *snapshot,
                                      struct base_bytes key, struct store_value *ret_value)
{
    return get_count(kv, real_store_kv_get(kv, snapshot, key, ret_value), ret_value);
}

WRAP(store_kv_try_get);
enum torc_status wrapped_store_kv_try_get(struct store_kv *kv, struct store_hold *hold,
                                          struct base_bytes key, struct store_value *ret_value)
{
    if (cost_bug_skips_fetch(hold))
        return get_count(kv, TORC_IO, ret_value);
    return get_count(kv, real_store_kv_try_get(kv, hold, key, ret_value), ret_value);
}

WRAP(store_iterator_next);
enum torc_status wrapped_store_iterator_next(struct store_iterator *iterator,
                                             struct base_bytes *ret_key,
                                             struct base_bytes *ret_value)
{
    enum torc_status status = real_store_iterator_next(iterator, ret_key, ret_value);
    cost_counts.of[COST_ROWS]++;
    cost_counts.of[COST_BYTES] += status == TORC_OK ? ret_value->size : 0;
    return status;
}

WRAP(store_kv_write);
enum torc_status wrapped_store_kv_write(struct store_kv *kv, const struct store_batch *batch)
{
    if (kv == counted_kv) {
        cost_counts.of[COST_ROWS] += store_batch_count(batch);
        cost_counts.of[COST_BYTES] += store_batch_size(batch);
    }
    return real_store_kv_write(kv, batch);
}
