#include "admin/data/history/check/scrub.h"

#include "admin/data/history/check/bookmark.h"
#include "admin/data/history/check/check.h"
#include "lib/base/assert.h"
#include "lib/base/deadline.h"

enum {
    HOUR_MS = 3600 * 1000,
    PROBE_MS = 60000,
    BOOKMARK_MS = 60000,
    /* An object is lost if so many calls fail to read it while the store gives out another one. */
    STRIKES_MAX = 3,
    STRIKE_PAUSE_MS = 1000,
};

enum scope { NEWEST, ALL, SCOPES };

/* The pause after a round is a multiple of the time that the rate has allowed it. */
static const struct {
    uint64_t factor, pause_ms_max;
} pauses[SCOPES] = {[NEWEST] = {30, 6 * HOUR_MS}, [ALL] = {60, 7 * 24 * HOUR_MS}};

struct admin_scrubber {
    struct admin_scrub_config config;
    uint64_t due_ms[SCOPES]; /* BASE_NEVER: the round runs. */
    uint64_t probe_at_ms;
    uint64_t paid_at_us;                  /* The rate allows the next request from then on. */
    struct admin_bookmark stored;         /* As in the archive. */
    struct admin_bookmark_round progress; /* To be stored. */
    uint64_t store_at_ms; /* No earlier, since the store has refused the bookmark. */
    bool has_begun, is_unreadable, gives_up;
};

/* A round is also the store that its reader uses, so that it can pace and repeat each request. */
struct round {
    struct admin_objects objects; /* First. */
    struct admin_scrubber *scrubber;
    const struct admin_history_check *check;
    uint64_t cost_us, damaged_count;
    uint64_t noted_ms; /* When the round began, or last noted its progress. */
    struct admin_text first_damage;
    struct admin_error refusal; /* Why the last object that counts as missing cannot be read. */
};

static uint64_t now_ms(const struct admin_scrubber *scrubber)
{
    return scrubber->config.now_ms(scrubber->config.context);
}

static struct admin_history_written look(const struct admin_scrubber *scrubber)
{
    return scrubber->config.look(scrubber->config.context);
}

static void tell(const struct admin_scrubber *scrubber, struct admin_history_finding finding)
{
    scrubber->config.tell(scrubber->config.context, &finding);
}

static bool wait_for(struct admin_scrubber *scrubber, uint64_t ms)
{
    scrubber->gives_up = scrubber->gives_up || !scrubber->config.wait(scrubber->config.context, ms);
    return !scrubber->gives_up;
}

/* `failure` is NULL if the store has answered. */
static void readable_tell(struct admin_scrubber *scrubber, const char *failure)
{
    if (scrubber->is_unreadable == (failure != NULL))
        return;
    scrubber->is_unreadable = failure != NULL;
    tell(scrubber, (struct admin_history_finding){.kind = failure != NULL ? ADMIN_FOUND_UNREADABLE
                                                                          : ADMIN_FOUND_READABLE,
                                                  .text = failure});
}

/* ---- The bookmark ---- */

static void bookmark_load(struct admin_scrubber *scrubber)
{
    const struct admin_history_head head = look(scrubber).head;
    if (scrubber->has_begun || head.number == 0)
        return;
    scrubber->has_begun = true;
    scrubber->stored = admin_bookmark_get(scrubber->config.objects, &head);
    scrubber->progress = scrubber->stored.round;
    tell(scrubber, (struct admin_history_finding){.kind = ADMIN_FOUND_BOOKMARK,
                                                  .verdict = scrubber->stored.verdict});
}

/* A short round that finds nothing is not worth a write, since the next recorder repeats that round at once. */
static void bookmark_store(struct admin_scrubber *scrubber)
{
    const struct admin_history_written written = look(scrubber);
    const struct admin_bookmark bookmark = {written.verdict, scrubber->progress};
    if (now_ms(scrubber) < scrubber->store_at_ms ||
        (bookmark.verdict.sound_from_ms == scrubber->stored.verdict.sound_from_ms &&
         bookmark.round.reached == scrubber->stored.round.reached))
        return;
    if (!wait_for(scrubber, 0)) /* A recorder that ends may not have taken the last finding. */
        return;
    if (admin_bookmark_put(scrubber->config.objects, &written.head, bookmark))
        scrubber->stored = bookmark;
    else
        scrubber->store_at_ms = now_ms(scrubber) + BOOKMARK_MS;
}

static void progress_note(void *context, uint64_t number)
{
    struct round *round = context;
    if (now_ms(round->scrubber) - round->noted_ms < BOOKMARK_MS)
        return;
    round->noted_ms = now_ms(round->scrubber);
    round->scrubber->progress =
        (struct admin_bookmark_round){.reached = number,
                                      .newest = round->check->span.newest,
                                      .cost_us = round->cost_us,
                                      .damaged_count = round->damaged_count,
                                      .last_lost = round->check->last_lost,
                                      .sound_from_ms = round->check->sound_from_ms};
}

/* The round keeps its end. By that number the recorder tells whether the round may have passed damage that came later. */
static void progress_resume(struct round *round, struct admin_history_check *check)
{
    const struct admin_bookmark_round *progress = &round->scrubber->progress;
    TORC_ASSERT(progress->reached > 0);
    TORC_ASSERT(progress->newest <= check->span.newest);
    check->resumes = true;
    check->span =
        (struct admin_history_span){{progress->reached, progress->reached}, progress->newest};
    check->last_lost = progress->last_lost;
    check->sound_from_ms = progress->sound_from_ms;
    round->cost_us += progress->cost_us;
    round->damaged_count = progress->damaged_count;
    round->first_damage = admin_text("the archive has a damaged or missing object");
}

/* ---- Probes ---- */

static enum admin_objects_status touch(struct admin_scrubber *scrubber,
                                       const struct admin_history_object *object)
{
    struct base_builder bytes = base_builder_empty(base_allocator_system());
    const struct admin_history_name name = object->size == 0
                                               ? admin_history_point_name(object->point)
                                               : admin_history_object_name(object);
    enum admin_objects_status status =
        admin_objects_get_front(scrubber->config.objects, name.text, 1, &bytes);
    base_builder_fini(&bytes);
    return status;
}

/* A lost mount, a deleted folder, a rule that deletes by age and a revoked right all hit the oldest objects that the
 * newest point needs. These accidents should not wait hours for the next round. */
static void probe(struct admin_scrubber *scrubber)
{
    const struct admin_history_written written = look(scrubber);
    const struct admin_history_object point = {
        .point = base_earlier(written.head.oldest_image, written.head.last_whole)};
    scrubber->probe_at_ms = now_ms(scrubber) + PROBE_MS;
    if (point.point != 0 &&
        (touch(scrubber, &point) != ADMIN_OBJECTS_OK ||
         (written.image.size > 0 && touch(scrubber, &written.image) != ADMIN_OBJECTS_OK)))
        scrubber->due_ms[NEWEST] = 0;
}

/* ---- The paced store ---- */

static void round_run(struct admin_scrubber *scrubber, enum scope scope);

static void newest_run(struct admin_scrubber *scrubber)
{
    if (scrubber->due_ms[NEWEST] != BASE_NEVER && now_ms(scrubber) >= scrubber->probe_at_ms)
        probe(scrubber);
    round_run(scrubber, NEWEST);
}

/* A round over all points may take days, so the other kind of round runs between two of its requests. */
static bool turn_await(struct admin_scrubber *scrubber)
{
    bookmark_store(scrubber);
    newest_run(scrubber);
    uint64_t now_us = now_ms(scrubber) * 1000;
    if (scrubber->paid_at_us < now_us)
        scrubber->paid_at_us = now_us;
    return wait_for(scrubber, (scrubber->paid_at_us - now_us) / 1000);
}

static void request_pay(struct round *round, uint64_t size)
{
    struct admin_scrubber *scrubber = round->scrubber;
    uint64_t us = (size + ADMIN_SCRUB_REQUEST_SIZE) * 1000000 / scrubber->config.bytes_per_second;
    round->cost_us += us;
    scrubber->paid_at_us += us;
    round->objects.failure = scrubber->config.objects->failure;
}

/* An outage only delays the round. A bad sector, or a file with wrong permissions, is as bad as a lost object. */
static enum admin_objects_status paced_get(struct admin_objects *objects, const char *name,
                                           struct base_builder *bytes)
{
    struct round *round = (struct round *)objects;
    struct admin_scrubber *scrubber = round->scrubber;
    for (unsigned strikes = 0; turn_await(scrubber);) {
        enum admin_objects_status status = admin_objects_get(scrubber->config.objects, name, bytes);
        request_pay(round, bytes->size);
        const struct admin_history_object newest = {.point = look(scrubber).head.number};
        bool answers =
            status != ADMIN_OBJECTS_FAILED || touch(scrubber, &newest) != ADMIN_OBJECTS_FAILED;
        readable_tell(scrubber, answers ? NULL : objects->failure.text);
        if (status != ADMIN_OBJECTS_FAILED)
            return status;
        strikes = answers ? strikes + 1 : 0;
        if (strikes == STRIKES_MAX) {
            round->refusal = objects->failure;
            return ADMIN_OBJECTS_NOT_FOUND;
        }
        (void)wait_for(scrubber, base_earlier(scrubber->config.pause_ms, STRIKE_PAUSE_MS));
    }
    return ADMIN_OBJECTS_FAILED;
}

static enum admin_objects_status paced_list(struct admin_objects *objects,
                                            const struct admin_objects_query *query,
                                            admin_object_taker take, void *context)
{
    struct round *round = (struct round *)objects;
    if (!turn_await(round->scrubber))
        return ADMIN_OBJECTS_FAILED;
    enum admin_objects_status status =
        admin_objects_list(round->scrubber->config.objects, *query, take, context);
    request_pay(round, 0 /* size */);
    return status;
}

/* ---- Rounds ---- */

/* The pruner deletes objects while a round reads them, so the round asks again before it blames one. */
static bool kept_read(struct round *round, struct admin_history_kept *ret_kept)
{
    struct admin_history_reader *reader = admin_history_reader_new(&round->objects, 0);
    struct admin_history_kept marked = {1, 1};
    bool is_read = admin_history_read_kept(reader, &marked) == TORC_OK;
    admin_history_reader_free(reader);
    const struct admin_history_kept own = look(round->scrubber).kept;
    *ret_kept = own.oldest > marked.oldest ? own : marked;
    return is_read;
}

static void problem_take(void *context, const struct admin_history_object *culprit,
                         const char *text)
{
    struct round *round = context;
    struct admin_history_kept kept;
    TORC_ASSERT(culprit != NULL); /* No images are compared. */
    (void)kept_read(round, &kept);
    if (!admin_history_is_pruned(kept, culprit)) {
        text = round->refusal.text[0] != '\0' ? round->refusal.text : text;
        if (round->damaged_count++ == 0)
            round->first_damage = admin_text("%s", text);
        tell(round->scrubber, (struct admin_history_finding){
                                  .kind = ADMIN_FOUND_DAMAGE, .text = text, .culprit = *culprit});
    }
    round->refusal.text[0] = '\0';
}

/* Returns NULL, or why the round has no result. */
static const char *round_check(struct round *round, enum scope scope,
                               struct admin_history_check *check)
{
    struct admin_history_kept kept;
    if (!kept_read(round, &kept))
        return round->objects.failure.text;
    if (scope == ALL && kept.oldest < round->scrubber->progress.reached)
        progress_resume(round, check);
    else if (scope == ALL && kept.oldest <= check->span.newest)
        check->span.kept = kept;
    if (admin_history_check_run(check) != TORC_OK)
        return admin_history_reader_failure(check->reader);
    if (check->last_lost != 0 && !kept_read(round, &kept))
        return round->objects.failure.text;
    tell(round->scrubber,
         (struct admin_history_finding){.kind = scope == ALL ? ADMIN_FOUND_ALL : ADMIN_FOUND_NEWEST,
                                        .text = round->first_damage.text,
                                        .newest = check->span.newest,
                                        .damaged_count = round->damaged_count,
                                        .has_lost_points = check->last_lost >= kept.oldest,
                                        .sound_from_ms = check->sound_from_ms});
    if (scope == ALL)
        round->scrubber->progress = (struct admin_bookmark_round){0};
    return NULL;
}

static void round_run(struct admin_scrubber *scrubber, enum scope scope)
{
    static const struct admin_objects_calls calls = {.get = paced_get, .list = paced_list};
    if (scrubber->gives_up || now_ms(scrubber) < scrubber->due_ms[scope])
        return;
    const struct admin_history_head head = look(scrubber).head;
    if (head.last_complete == 0 || (scope == NEWEST && head.vnodes_missing > 0))
        return;
    struct round round = {
        .objects.calls = &calls, .scrubber = scrubber, .noted_ms = now_ms(scrubber)};
    memcpy(round.objects.location, scrubber->config.objects->location, ADMIN_OBJECTS_LOCATION_SIZE);
    struct admin_history_check check = {
        .reader = admin_history_reader_new(&round.objects, 0 /* threads */),
        .span = {{head.number, head.vnodes_missing == 0 ? head.oldest_image : head.number},
                 head.number},
        .is_quiet = true,
        .problem = problem_take,
        .reach = scope == ALL ? progress_note : NULL,
        .context = &round};
    round.check = &check;
    scrubber->due_ms[scope] = BASE_NEVER;
    const char *failure = round_check(&round, scope, &check);
    if (failure != NULL && !scrubber->gives_up)
        readable_tell(scrubber, failure);
    uint64_t pause_ms =
        base_earlier(round.cost_us * pauses[scope].factor / 1000, pauses[scope].pause_ms_max);
    if (failure != NULL || pause_ms < scrubber->config.pause_ms)
        pause_ms = scrubber->config.pause_ms;
    scrubber->due_ms[scope] = now_ms(scrubber) + pause_ms;
    admin_ranges_free(&check.restorable);
    admin_history_reader_free(check.reader);
}

void admin_scrubber_run(struct admin_scrubber *scrubber)
{
    TORC_ASSERT(scrubber->due_ms[NEWEST] != BASE_NEVER); /* No callback may call this function. */
    TORC_ASSERT(scrubber->due_ms[ALL] != BASE_NEVER);
    scrubber->gives_up = false;
    bookmark_load(scrubber);
    if (!scrubber->has_begun)
        return;
    newest_run(scrubber);
    round_run(scrubber, ALL);
    bookmark_store(scrubber);
}

struct admin_scrubber *admin_scrubber_new(const struct admin_scrub_config *config)
{
    TORC_ASSERT(config->bytes_per_second > 0);
    TORC_ASSERT(config->pause_ms > 0);
    struct admin_scrubber *scrubber = base_alloc_zero(base_allocator_system(), sizeof(*scrubber));
    scrubber->config = *config;
    return scrubber;
}

void admin_scrubber_free(struct admin_scrubber *scrubber)
{
    if (scrubber != NULL)
        base_free(base_allocator_system(), scrubber, sizeof(*scrubber));
}
