/* The requests of a restore must overlap, since each takes long in a store like S3. */
#include <pthread.h>
#include <stdio.h>
#include <unistd.h>

#include "tests/unit/admin/data/history/fixture.h"

TestSuite(admin_history_reader, .init = fixture_start, .fini = fixture_finish);

/* A store with a latency. A request's round trip is one more than the latest that had ended before it began. */
static struct {
    pthread_mutex_t mutex;
    unsigned requests, round_trips;
    struct admin_objects_calls calls;
} far = {.mutex = PTHREAD_MUTEX_INITIALIZER};

static enum admin_objects_status far_get(struct admin_objects *objects, const char *name,
                                         struct base_builder *bytes)
{
    pthread_mutex_lock(&far.mutex);
    unsigned trip = far.round_trips + 1;
    far.requests++;
    pthread_mutex_unlock(&far.mutex);
    usleep(30000);
    pthread_mutex_lock(&far.mutex);
    far.round_trips = trip > far.round_trips ? trip : far.round_trips;
    pthread_mutex_unlock(&far.mutex);
    return model.objects->calls->get(objects, name, bytes);
}

static struct admin_objects *far_twin(struct admin_objects *objects)
{
    struct admin_objects *twin = model.objects->calls->twin(objects);
    twin->calls = &far.calls;
    return twin;
}

/* A day has 86,400 points, and two minutes have 4,000 round trips of 30 ms. */
Test(admin_history_reader, a_restore_has_22_requests_in_each_round_trip)
{
    archive_begin(1, 0);
    for (int i = 0; i < 4000; i++)
        model_step(&model, (struct model_wish){.writes = i % 10 == 0 ? 9 : 0,
                                               .reads = i == 0 ? ALL : 0,
                                               .lists = true});
    far.calls = *model.objects->calls;
    far.calls.get = far_get;
    far.calls.twin = far_twin;
    struct admin_objects *objects = far_twin(model.objects);
    struct admin_history_reader *near = reader;
    reader = admin_history_reader_new(objects, ADMIN_HISTORY_THREADS);
    cr_assert_eq(restore(model.newest), TORC_OK);
    printf("%u requests in %u round trips\n", far.requests, far.round_trips);
    cr_assert_geq(far.requests, 22 * far.round_trips);
    admin_history_reader_free(reader);
    admin_objects_close(objects);
    reader = near;
}
