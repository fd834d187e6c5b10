#include "admin/services/record/burst.h"

#include "admin/services/record/names.h"
#include "admin/services/record/upload.h"
#include "admin/services/record/values.h"
#include "lib/base/assert.h"
#include "ring/token.h"

enum {
    LANES = 4, /* Each reads one node at a time, and has a stream of its own. */
    PATIENCE_US = 20000000,
};

struct task { /* One vnode. */
    uint32_t vnode, shard, node;
    struct admin_shard_clock clock;
    struct shard_sum sums[RECORDER_PARTS];
};

struct finished {
    uint32_t vnode;
    struct admin_history_image image;
};

struct lane {
    struct recorder_failure failure;
    struct recorder_reader reader;
    struct recorder_values values;
    struct recorder_upload upload;
    bool has_ended;
    size_t next_task, end_task; /* The tasks of its node that have not begun. */
    /* The image that it reads: */
    const struct task *task; /* NULL: none. */
    struct admin_history_image image;
    int part;
    struct shard_sum sum;      /* The rows of the part so far. */
    struct base_builder first; /* The key at which the part goes on. */
    bool awaits_rows, is_joining;
    /* In the order of the stream. Points have listed the first `listed_count`. */
    struct finished *finished;
    size_t finished_count, finished_capacity, listed_count;
};

struct recorder_burst {
    struct recorder_context *context;
    struct recorder_views views;
    uint64_t point, until_us;
    unsigned vnode_bits;
    struct task *tasks; /* The tasks of a node follow each other. */
    size_t task_count, task_capacity, next_task;
    struct recorder_failure failure;
    struct lane lanes[LANES];
};

static void tasks_add(struct recorder_burst *burst, const struct recorder_survey *survey,
                      uint32_t node_at, const bool *wanted)
{
    for (uint32_t vnode = 0; vnode < recorder_vnode_count(survey); vnode++) {
        const struct recorder_vnode *from = &survey->vnodes[vnode];
        const struct recorder_shard *shard = &survey->shards[from->shard_at];
        if (!wanted[vnode] || shard->node_at != node_at)
            continue;
        burst->tasks = base_array_reserve(survey->allocator, burst->tasks, &burst->task_capacity,
                                          burst->task_count + 1, sizeof(*burst->tasks));
        burst->tasks[burst->task_count++] = (struct task){.vnode = vnode,
                                                          .shard = shard->id,
                                                          .node = survey->views.nodes[node_at],
                                                          .clock = shard->clock,
                                                          .sums = {from->sums[0], from->sums[1]}};
    }
}

struct recorder_burst *recorder_burst_new(struct recorder_context *context,
                                          struct recorder_survey *survey, uint64_t point,
                                          const bool *wanted)
{
    TORC_ASSERT(point > 0);
    TORC_ASSERT(survey->views.count > 0);
    struct recorder_burst *burst = base_alloc_zero(context->allocator, sizeof(*burst));
    burst->context = context;
    burst->views = survey->views;
    burst->point = point;
    burst->until_us = context->now_us + context->config.sizes.burst_ms * 1000;
    burst->vnode_bits = survey->vnode_bits;
    /* Each burst begins with another node, so that one which always fails does not hold up the others. */
    for (size_t i = 0; i < survey->views.count; i++)
        tasks_add(burst, survey, (uint32_t)((point + i) % survey->views.count), wanted);
    survey->views.count = 0;
    for (size_t i = 0; i < LANES; i++) {
        struct lane *lane = &burst->lanes[i];
        recorder_reader_init(&lane->reader, context, &lane->failure);
        lane->reader.patience_us = PATIENCE_US;
        recorder_upload_init(&lane->upload, context, point, burst->views.cut, 1 + i);
        recorder_values_init(&lane->values, &lane->reader, &lane->upload.packer);
        lane->first = base_builder_empty(context->allocator);
    }
    return burst;
}

static uint64_t end_of(const struct finished *finished)
{
    return finished->image.offset + finished->image.size;
}

void recorder_burst_free(struct recorder_burst *burst, bool discards)
{
    if (burst == NULL)
        return;
    const struct base_allocator *allocator = burst->context->allocator;
    for (struct lane *lane = burst->lanes; lane < burst->lanes + LANES; lane++) {
        uint64_t used_size =
            lane->listed_count == 0 ? 0 : end_of(&lane->finished[lane->listed_count - 1]);
        recorder_values_fini(&lane->values);
        recorder_reader_fini(&lane->reader);
        recorder_upload_fini(&lane->upload, discards ? used_size : UINT64_MAX);
        base_builder_fini(&lane->first);
        base_array_free(allocator, lane->finished, &lane->finished_capacity,
                        sizeof(*lane->finished));
    }
    base_array_free(allocator, burst->tasks, &burst->task_capacity, sizeof(*burst->tasks));
    base_free(allocator, burst, sizeof(*burst));
}

/* ---- One image ---- */

/* Writes the key before all rows of the part in this vnode, which may be the one behind the last. */
static struct base_bytes bound_write(uint8_t at[SHARD_KEY_DATA_SIZE], const struct lane *lane,
                                     uint32_t vnode, unsigned vnode_bits)
{
    char space = lane->part == RECORDER_PAGES ? SHARD_PAGE_SPACE : 'd';
    if (vnode >> vnode_bits != 0) {
        shard_key_space_end_write(at, space, lane->task->shard);
        return base_bytes_of(at, SHARD_KEY_SPACE_SIZE);
    }
    shard_key_space_write(at, space, lane->task->shard);
    base_put_be64(at + SHARD_KEY_SPACE_SIZE, (uint64_t)vnode << 1 << (63 - vnode_bits));
    return base_bytes_of(at, SHARD_KEY_DATA_SIZE);
}

static void part_begin(const struct recorder_burst *burst, struct lane *lane, int part)
{
    uint8_t first[SHARD_KEY_DATA_SIZE];
    TORC_ASSERT(lane->task != NULL);
    lane->part = part;
    lane->sum = (struct shard_sum){0};
    lane->awaits_rows = lane->is_joining = false;
    lane->first.size = 0;
    base_builder_append(&lane->first,
                        bound_write(first, lane, lane->task->vnode, burst->vnode_bits));
}

static enum recorder_step row_take(struct lane *lane, struct base_bytes key,
                                   struct base_bytes value)
{
    struct base_bytes name;
    uint64_t token;
    if (shard_key_data_read(key, &token, &name) != TORC_OK || !recorder_name_is_valid(name))
        return recorder_reader_reject(&lane->reader);
    shard_sum_add(&lane->sum, shard_sum_of_row(key, value));
    lane->awaits_rows = false;
    lane->first.size = 0;
    base_builder_append(&lane->first, key);
    *base_builder_grow(&lane->first, 1) = 0; /* This makes the next higher key. */
    return recorder_values_add(&lane->values,
                               &(struct recorder_row){key, value, NULL, lane->task->clock});
}

static void image_finish(struct recorder_burst *burst, struct lane *lane)
{
    TORC_ASSERT(lane->part == RECORDER_KEYS);
    TORC_ASSERT(!lane->is_joining);
    lane->image.size = lane->upload.packer.size - lane->image.offset;
    lane->image.rows = lane->upload.packer.rows - lane->image.rows;
    lane->finished =
        base_array_reserve(burst->context->allocator, lane->finished, &lane->finished_capacity,
                           lane->finished_count + 1, sizeof(*lane->finished));
    lane->finished[lane->finished_count++] = (struct finished){lane->task->vnode, lane->image};
    lane->task = NULL;
}

/* A node compares only whole key spaces with their checksums. So the check is here, and it also tells the end of a
 * part without a further question. */
static void part_continue(struct recorder_burst *burst, struct lane *lane)
{
    struct shard_sum expected = lane->task->sums[lane->part];
    uint8_t end[SHARD_KEY_DATA_SIZE];
    if (shard_sum_equal(lane->sum, expected) && lane->part == RECORDER_PAGES) {
        part_begin(burst, lane, RECORDER_KEYS);
    } else if (shard_sum_equal(lane->sum, expected)) {
        image_finish(burst, lane);
    } else if (lane->awaits_rows || lane->sum.rows >= expected.rows) {
        (void)recorder_fail(&burst->failure,
                            "the rows of vnode %u on node %u differ from their checksum; run "
                            "`torc-admin verify`",
                            lane->task->vnode, lane->task->node);
        lane->task = NULL;
    } else {
        lane->awaits_rows = true;
        recorder_reader_ask_range(&lane->reader, base_builder_bytes(&lane->first),
                                  bound_write(end, lane, lane->task->vnode + 1, burst->vnode_bits));
    }
}

static enum recorder_step image_step(struct recorder_burst *burst, struct lane *lane)
{
    struct base_bytes key, value;
    enum recorder_step step = recorder_upload_make_room(&lane->upload, &lane->failure);
    if (step != RECORDER_GOES_ON)
        return step;
    if (!lane->is_joining) {
        step = recorder_reader_next(&lane->reader, &key, &value);
        if (step != RECORDER_DONE)
            return step == RECORDER_GOES_ON ? row_take(lane, key, value) : step;
    }
    step = recorder_values_join(&lane->values);
    lane->is_joining = step != RECORDER_DONE;
    if (step != RECORDER_DONE)
        return step;
    part_continue(burst, lane);
    return RECORDER_GOES_ON;
}

/* ---- Lanes ---- */

/* False: the lane has no further task. */
static bool image_begin(struct recorder_burst *burst, struct lane *lane)
{
    TORC_ASSERT(lane->task == NULL);
    TORC_ASSERT(lane->next_task <= lane->end_task);
    TORC_ASSERT(lane->end_task <= burst->task_count);
    if (burst->context->now_us > burst->until_us)
        return false;
    if (lane->next_task == lane->end_task) {
        if (burst->next_task == burst->task_count)
            return false;
        uint32_t node = burst->tasks[burst->next_task].node;
        lane->next_task = burst->next_task;
        while (burst->next_task < burst->task_count && burst->tasks[burst->next_task].node == node)
            burst->next_task++;
        lane->end_task = burst->next_task;
        recorder_reader_turn_to(&lane->reader, burst->views.cut, node);
    }
    const struct admin_history_packer *packer = &lane->upload.packer;
    lane->task = &burst->tasks[lane->next_task++];
    lane->image = (struct admin_history_image){.point = burst->point,
                                               .stream = packer->stream,
                                               .offset = packer->size,
                                               .rows = packer->rows};
    part_begin(burst, lane, RECORDER_PAGES);
    return true;
}

/* The lane gives up its node. The bytes of the unfinished image stay in the stream, where no point names them. */
static void failure_take(struct recorder_burst *burst, struct lane *lane)
{
    (void)recorder_fail(&burst->failure, "%s", lane->failure.text);
    lane->has_ended = lane->failure.is_of_archive;
    lane->failure = (struct recorder_failure){.text = ""};
    lane->task = NULL;
    lane->next_task = lane->end_task;
    recorder_values_fini(&lane->values);
    recorder_reader_turn_to(&lane->reader, burst->views.cut, 0 /* node */);
}

static void lane_run(struct recorder_burst *burst, struct lane *lane)
{
    while (!lane->has_ended) {
        enum recorder_step step =
            lane->task != NULL || image_begin(burst, lane)
                ? image_step(burst, lane)
                : recorder_upload_finish(&lane->upload, 0 /* bytes kept */, &lane->failure);
        if (step == RECORDER_WAITS)
            return;
        lane->has_ended = step == RECORDER_DONE;
        if (step == RECORDER_FAILED)
            failure_take(burst, lane);
    }
}

bool recorder_burst_read(struct recorder_burst *burst)
{
    bool has_ended = true;
    for (struct lane *lane = burst->lanes; lane < burst->lanes + LANES; lane++) {
        lane_run(burst, lane);
        TORC_ASSERT(!lane->has_ended || lane->task == NULL);
        TORC_ASSERT(lane->listed_count <= lane->finished_count);
        has_ended &= lane->has_ended;
    }
    if (has_ended)
        recorder_views_end(burst->context, &burst->views);
    recorder_views_keep(burst->context, &burst->views);
    return has_ended;
}

void recorder_burst_cut_short(struct recorder_burst *burst)
{
    burst->until_us = 0;
}

void recorder_burst_leave(struct recorder_burst *burst)
{
    recorder_views_end(burst->context, &burst->views);
}

uint32_t recorder_burst_list(struct recorder_burst *burst, struct admin_history_state *after)
{
    TORC_ASSERT(burst->point < after->head.number);
    uint32_t count = 0;
    for (struct lane *lane = burst->lanes; lane < burst->lanes + LANES; lane++) {
        while (lane->listed_count < lane->finished_count &&
               end_of(&lane->finished[lane->listed_count]) <= lane->upload.durable_size) {
            const struct finished *finished = &lane->finished[lane->listed_count++];
            const struct admin_history_vnode *vnode = &after->vnodes[finished->vnode];
            const struct admin_history_image empty = {.point = burst->point};
            if (burst->point < vnode->gap || burst->point < vnode->image.point)
                continue;
            admin_history_state_set_image(after, finished->vnode,
                                          finished->image.size == 0 ? &empty : &finished->image,
                                          &lane->upload.packer.objects);
            count++;
        }
    }
    return count;
}

const char *recorder_burst_failure(const struct recorder_burst *burst)
{
    return burst->failure.text;
}
