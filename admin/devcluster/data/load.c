#include "admin/devcluster/data/load.h"

#include <inttypes.h>
#include <poll.h>
#include <stdio.h>

#include "admin/cli/command.h"
#include "admin/cli/interrupt.h"
#include "admin/cli/progress.h"
#include "admin/cli/report.h"
#include "lib/base/assert.h"
#include "lib/base/entropy.h"
#include "lib/base/hash.h"
#include "router/torc.h"

enum {
    INFLIGHT_MAX = 1024,          /* Puts in flight. */
    INFLIGHT_SIZE_MAX = 64 << 20, /* Their bytes. Any single put fits. */
    TIMEOUT_MS = 10000,           /* For one try. */
    NO_PROGRESS_MS_MAX = 60000,
    WAIT_MS = 100, /* Longest wait for a completion before Ctrl-C is checked again. */
    KEY_TEXT_SIZE = 120,
};

static struct torc_bytes bytes_of(struct base_bytes bytes)
{
    return torc_bytes(bytes.data, bytes.size);
}

/* Returns NULL after it has printed what is wrong. */
static struct torc *handle_open(const struct admin_load_target *target)
{
    struct torc_options options = {.struct_size = sizeof(options),
                                   .cluster = target->cluster,
                                   .seeds = target->seeds,
                                   .seed_count = target->seed_count,
                                   .cluster_file = target->cluster_file,
                                   .key_file = target->key_file,
                                   .completion = TORC_COMPLETE_BY_DISPATCH,
                                   .timeout_ms = TIMEOUT_MS,
                                   .inflight_max = INFLIGHT_MAX,
                                   .inflight_size_max = INFLIGHT_SIZE_MAX};
    struct torc *torc;
    if (torc_open(&options, admin_why, &torc) == TORC_OK)
        return torc;
    admin_fail("the cluster cannot be reached: %s; %s shows which processes run", admin_why,
               ADMIN_COMMAND("dev ps"));
    return NULL;
}

/* ---- Loading ---- */

struct loader {
    struct torc *torc;
    struct torc_request *request; /* Reused for each put. */
    const struct admin_dataset *dataset;
    size_t next;                  /* Index of the first pair that was never sent. */
    uint32_t again[INFLIGHT_MAX]; /* Indexes of pairs to send again. */
    size_t again_count;
    uint64_t done, retried;
    uint64_t progress_ms; /* Time of the last acknowledgement. */
    bool refused;         /* A put was refused, and the reason printed. */
};

/* The context of a completion: identifies a put and its load. */
struct put {
    struct loader *loader;
    uint32_t place; /* Index in the data set. */
    struct put *next_free;
};

struct put_pool {
    struct put list[INFLIGHT_MAX];
    struct put *free;
};

static struct put_pool put_pool; /* Shared, since only one load runs at a time. */

static bool passes(enum torc_status status)
{
    return status == TORC_TIMEOUT || status == TORC_UNKNOWN || status == TORC_BUSY;
}

static void on_put(void *context, const struct torc_reply *reply)
{
    struct put *put = context;
    struct loader *loader = put->loader;
    enum torc_status status = torc_reply_status(reply);
    if (status == TORC_OK) {
        loader->done++;
        loader->progress_ms = admin_now_ms();
    } else if (passes(status)) {
        loader->again[loader->again_count++] = put->place;
    } else if (status != TORC_CLOSED && !loader->refused) {
        loader->refused = true;
        admin_fail("SET %s was refused: %s",
                   admin_quoted(loader->dataset->pairs[put->place].key, KEY_TEXT_SIZE).text,
                   admin_reply_error(status, torc_reply_text(reply)).text);
    }
    put->next_free = put_pool.free;
    put_pool.free = put;
}

/* Returns false if the put was not sent. */
static bool put_send(struct loader *loader, uint32_t place)
{
    const struct admin_pair *pair = &loader->dataset->pairs[place];
    struct put *put = put_pool.free;
    if (put == NULL)
        return false;
    torc_request_clear(loader->request);
    (void)torc_request_put(loader->request, bytes_of(pair->key), bytes_of(pair->value), NULL);
    put->loader = loader;
    put->place = place;
    enum torc_status status = torc_submit(loader->torc, loader->request, NULL, on_put, put);
    if (status == TORC_OK) {
        put_pool.free = put->next_free;
    } else if (status != TORC_BUSY) {
        loader->refused = true;
        admin_fail("SET %s was refused: %s", admin_quoted(pair->key, KEY_TEXT_SIZE).text,
                   torc_status_text(status));
    }
    return status == TORC_OK;
}

/* Sends as many puts as the limits allow. Puts that have to be repeated come first. */
static void puts_send(struct loader *loader)
{
    while (loader->again_count > 0 && put_send(loader, loader->again[loader->again_count - 1])) {
        loader->again_count--;
        loader->retried++;
    }
    while (loader->again_count == 0 && loader->next < loader->dataset->count && !loader->refused &&
           put_send(loader, (uint32_t)loader->next))
        loader->next++;
}

/* Returns false after it has printed why the load must end. */
static bool load_step(struct loader *loader)
{
    struct pollfd ready = {.fd = torc_fd(loader->torc), .events = POLLIN};
    puts_send(loader);
    (void)poll(&ready, 1, WAIT_MS);
    torc_dispatch(loader->torc, 0);
    if (loader->refused)
        return false;
    if (admin_now_ms() - loader->progress_ms <= NO_PROGRESS_MS_MAX)
        return true;
    return admin_fail_false(
        "loading: nothing was acknowledged for %d s, %" PRIu64
        " of %zu keys are loaded; %s shows what is wrong, and the next %s continues loading",
        NO_PROGRESS_MS_MAX / 1000, loader->done, loader->dataset->count,
        ADMIN_COMMAND("dev status"), ADMIN_COMMAND("dev up"));
}

static bool load_all(struct loader *loader, struct admin_progress *progress)
{
    bool good = true;
    put_pool.free = NULL;
    for (size_t i = 0; i < INFLIGHT_MAX; i++) {
        put_pool.list[i].next_free = put_pool.free;
        put_pool.free = &put_pool.list[i];
    }
    loader->progress_ms = admin_now_ms();
    while (good && !admin_is_interrupted() && loader->done < loader->dataset->count) {
        good = load_step(loader);
        admin_progress_show(progress, loader->done);
    }
    admin_progress_end(progress, loader->done);
    return good;
}

int admin_load_run(const struct admin_load_target *target, const struct admin_dataset *dataset,
                   struct admin_load_result *ret_result)
{
    struct loader loader = {.dataset = dataset, .torc = handle_open(target)};
    struct admin_progress progress;
    if (loader.torc == NULL)
        return 1;
    loader.request = torc_request_new();
    admin_progress_start(&progress, stdout, "loading", "keys", dataset->count);
    bool good = load_all(&loader, &progress);
    torc_close(loader.torc);
    torc_request_free(loader.request);
    if (good && loader.done < dataset->count)
        return admin_fail("loading was interrupted after %" PRIu64
                          " keys; %s again, with the same --load if any, resumes it",
                          loader.done, ADMIN_COMMAND("dev up"));
    if (!good)
        return 1;
    ret_result->elapsed_ms = admin_now_ms() - progress.start_ms;
    ret_result->retried = loader.retried;
    return 0;
}

/* ---- Comparing ---- */

static int keys_count(struct torc *torc, uint64_t *ret_count)
{
    enum torc_status status = torc_count(torc, NULL, ret_count);
    if (status == TORC_OK)
        return 0;
    return admin_fail("the keys could not be counted: %s; %s shows what is wrong",
                      torc_status_text(status), ADMIN_COMMAND("dev status"));
}

int admin_load_count(const struct admin_load_target *target, uint64_t *ret_count)
{
    struct torc *torc = handle_open(target);
    if (torc == NULL)
        return 1;
    int code = keys_count(torc, ret_count);
    torc_close(torc);
    return code;
}

/* Returns 0, or 1 after it has printed that the cluster did not answer. A key that is absent, or has another type or
 * value, has changed. */
static int entry_compare(struct torc *torc, const struct admin_digest_entry *entry,
                         bool *ret_has_changed)
{
    struct torc_reply *reply = torc_get(torc, bytes_of(entry->key), NULL);
    const struct torc_result *result = torc_reply_result(reply, 0);
    int code = 0;
    if (result == NULL)
        code = admin_fail("GET %s: %s", admin_quoted(entry->key, KEY_TEXT_SIZE).text,
                          admin_reply_error(torc_reply_status(reply), torc_reply_text(reply)).text);
    else
        *ret_has_changed =
            torc_reply_status(reply) != TORC_OK ||
            base_hash(base_bytes_of(result->bytes.data, result->bytes.size)) != entry->hash;
    torc_reply_free(reply);
    return code;
}

/* The sample is a run of neighbours in the digest, so that it has no key twice. Their hashes spread them over the
 * shards. */
static int sample_compare(struct torc *torc, const struct admin_digest *digest, size_t sample_count)
{
    uint64_t first = base_entropy_number();
    struct admin_text example = {""};
    size_t changed_count = 0;
    for (size_t i = 0; i < sample_count; i++) {
        const struct admin_digest_entry *entry =
            &digest->entries[(first % digest->count + i) % digest->count];
        bool has_changed = false;
        if (entry_compare(torc, entry, &has_changed) != 0)
            return 1;
        if (has_changed && changed_count++ == 0)
            example = admin_quoted(entry->key, KEY_TEXT_SIZE);
    }
    if (changed_count == 0)
        printf("%zu of them, drawn at random, hold what was loaded\n", sample_count);
    else
        printf("changed or deleted since then: %zu in a sample of %zu, such as %s\n", changed_count,
               sample_count, example.text);
    return 0;
}

int admin_load_check(const struct admin_load_target *target, const struct admin_digest *digest,
                     size_t sample_count)
{
    TORC_ASSERT(digest->count > 0);
    struct torc *torc = handle_open(target);
    if (torc == NULL)
        return 1;
    uint64_t count;
    int code = keys_count(torc, &count);
    if (code == 0) {
        printf("the cluster holds %s keys; %s were loaded from %s\n", admin_count(count).text,
               admin_count(digest->count).text, digest->source);
        fflush(stdout);
        code = sample_compare(torc, digest,
                              sample_count < digest->count ? sample_count : digest->count);
    }
    torc_close(torc);
    return code;
}
