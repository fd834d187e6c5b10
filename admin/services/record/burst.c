#include "admin/services/record/burst.h"

#include "admin/client/cut/scan.h"
#include "admin/services/record/upload.h"
#include "lib/base/assert.h"

enum { LANES = 4 }; /* Each reads one node at a time, and has a stream of its own. */

struct task { /* One vnode. */
    uint32_t node;
    struct cut_span span;
};

struct finished {
    uint32_t vnode;
    struct admin_history_image image;
};

struct lane {
    struct admin_error failure;
    struct cut_scan scan;
    struct recorder_upload upload;
    bool has_ended;
    size_t next_task, end_task; /* The tasks of its node that have not begun. */
    /* The image that it reads: */
    const struct task *task; /* NULL: none. */
    struct admin_history_image image;
    /* In the order of the stream. Points have listed the first `listed_count`. */
    struct finished *finished;
    size_t finished_count, finished_capacity, listed_count;
};

struct recorder_burst {
    struct recorder_context *context;
    struct cut_views views;
    uint64_t point, until_us;
    struct task *tasks; /* The tasks of a node follow each other. */
    size_t task_count, task_capacity, next_task;
    struct admin_error failure;
    struct lane lanes[LANES];
};

static void tasks_add(struct recorder_burst *burst, const struct cut_snapshot *snapshot,
                      uint32_t node_at, const bool *wanted)
{
    for (uint32_t vnode = 0; vnode < cut_vnode_count(snapshot); vnode++) {
        const struct cut_vnode *from = &snapshot->vnodes[vnode];
        const struct cut_shard *shard = &snapshot->shards[from->shard_at];
        if (!wanted[vnode] || shard->node_at != node_at)
            continue;
        burst->tasks = base_array_reserve(snapshot->allocator, burst->tasks, &burst->task_capacity,
                                          burst->task_count + 1, sizeof(*burst->tasks));
        burst->tasks[burst->task_count++] = (struct task){snapshot->views.nodes[node_at],
                                                          {.shard = shard->id,
                                                           .first_vnode = vnode,
                                                           .end_vnode = vnode + 1,
                                                           .clock = shard->clock,
                                                           .sums = {from->sums[0], from->sums[1]}}};
    }
}

struct recorder_burst *recorder_burst_new(struct recorder_context *context,
                                          struct cut_snapshot *snapshot, uint64_t point,
                                          const bool *wanted)
{
    TORC_ASSERT(point > 0);
    TORC_ASSERT(snapshot->views.count > 0);
    struct recorder_burst *burst = base_alloc_zero(context->allocator, sizeof(*burst));
    burst->context = context;
    burst->views = snapshot->views;
    burst->point = point;
    burst->until_us = context->client.now_us + context->config.sizes.burst_ms * 1000;
    /* Each burst begins with another node, so that one which always fails does not hold up the others. */
    for (size_t i = 0; i < snapshot->views.count; i++)
        tasks_add(burst, snapshot, (uint32_t)((point + i) % snapshot->views.count), wanted);
    snapshot->views.count = 0;
    for (size_t i = 0; i < LANES; i++) {
        struct lane *lane = &burst->lanes[i];
        recorder_upload_init(&lane->upload, context, point, burst->views.cut, 1 + i);
        cut_scan_init(&lane->scan, &context->client, &lane->failure,
                      recorder_upload_taker(&lane->upload));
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
        cut_scan_fini(&lane->scan);
        recorder_upload_fini(&lane->upload, discards ? used_size : UINT64_MAX);
        base_array_free(allocator, lane->finished, &lane->finished_capacity,
                        sizeof(*lane->finished));
    }
    base_array_free(allocator, burst->tasks, &burst->task_capacity, sizeof(*burst->tasks));
    base_free(allocator, burst, sizeof(*burst));
}

/* ---- One image ---- */

static void image_finish(struct recorder_burst *burst, struct lane *lane)
{
    lane->image.size = lane->upload.packer.size - lane->image.offset;
    lane->image.rows = lane->upload.packer.rows - lane->image.rows;
    lane->finished =
        base_array_reserve(burst->context->allocator, lane->finished, &lane->finished_capacity,
                           lane->finished_count + 1, sizeof(*lane->finished));
    lane->finished[lane->finished_count++] =
        (struct finished){lane->task->span.first_vnode, lane->image};
    lane->task = NULL;
}

/* A wrong checksum costs only this image. */
static enum admin_step image_step(struct recorder_burst *burst, struct lane *lane)
{
    enum admin_step step = recorder_upload_make_room(&lane->upload, &lane->failure);
    if (step == ADMIN_GOES_ON)
        step = cut_scan_step(&lane->scan, &burst->failure);
    if (step == ADMIN_DONE)
        image_finish(burst, lane);
    else if (step == ADMIN_FAILED && lane->failure.text[0] == '\0')
        lane->task = NULL;
    else
        return step;
    return ADMIN_GOES_ON;
}

/* ---- Lanes ---- */

/* False: the lane has no further task. */
static bool image_begin(struct recorder_burst *burst, struct lane *lane)
{
    TORC_ASSERT(lane->task == NULL);
    TORC_ASSERT(lane->next_task <= lane->end_task);
    TORC_ASSERT(lane->end_task <= burst->task_count);
    if (burst->context->client.now_us > burst->until_us)
        return false;
    if (lane->next_task == lane->end_task) {
        if (burst->next_task == burst->task_count)
            return false;
        uint32_t node = burst->tasks[burst->next_task].node;
        lane->next_task = burst->next_task;
        while (burst->next_task < burst->task_count && burst->tasks[burst->next_task].node == node)
            burst->next_task++;
        lane->end_task = burst->next_task;
    }
    const struct admin_history_packer *packer = &lane->upload.packer;
    lane->task = &burst->tasks[lane->next_task++];
    lane->image = (struct admin_history_image){.point = burst->point,
                                               .stream = packer->stream,
                                               .offset = packer->size,
                                               .rows = packer->rows};
    cut_scan_begin(&lane->scan, &lane->task->span, burst->views.cut, lane->task->node);
    return true;
}

/* The lane gives up its node. The bytes of the unfinished image stay in the stream, where no point names them. */
static void failure_take(struct recorder_burst *burst, struct lane *lane)
{
    ADMIN_FAIL_LIKE(admin_if_first(&burst->failure), &lane->failure);
    lane->has_ended = lane->failure.kind == RECORDER_OF_ARCHIVE;
    lane->failure = (struct admin_error){};
    lane->task = NULL;
    lane->next_task = lane->end_task;
    cut_reader_turn_to(&lane->scan.reader, burst->views.cut, 0 /* node */);
}

static void lane_run(struct recorder_burst *burst, struct lane *lane)
{
    while (!lane->has_ended) {
        enum admin_step step =
            lane->task != NULL || image_begin(burst, lane)
                ? image_step(burst, lane)
                : recorder_upload_finish(&lane->upload, 0 /* bytes kept */, &lane->failure);
        if (step == ADMIN_WAITS)
            return;
        lane->has_ended = step == ADMIN_DONE;
        if (step == ADMIN_FAILED)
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
        cut_views_end(&burst->context->client, &burst->views);
    cut_views_keep(&burst->context->client, &burst->views);
    return has_ended;
}

void recorder_burst_cut_short(struct recorder_burst *burst)
{
    burst->until_us = 0;
}

void recorder_burst_leave(struct recorder_burst *burst)
{
    cut_views_end(&burst->context->client, &burst->views);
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

const struct admin_error *recorder_burst_failure(const struct recorder_burst *burst)
{
    return &burst->failure;
}
