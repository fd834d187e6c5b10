#include "admin/data/objects/s3.h"

#include <criterion/criterion.h>
#include <stdlib.h>

static bool always(void *context)
{
    (void)context;
    return true;
}

/* A put that is cancelled before it is sent has a known outcome. A twin is not cancelled with its origin. */
Test(s3, an_unsent_put_has_failed)
{
    struct admin_error failure;
    clearenv();
    setenv("AWS_ENDPOINT_URL", "http://127.0.0.1:0", 1);
    cr_assert_null(admin_objects_s3("s3://bucket/p/", ADMIN_S3_TIMES, &failure));
    setenv("AWS_ACCESS_KEY_ID", "id", 1);
    setenv("AWS_SECRET_ACCESS_KEY", "secret", 1);
    struct admin_objects *store = admin_objects_s3("s3://bucket/p/", ADMIN_S3_TIMES, &failure);
    store->is_cancelled = always;
    cr_assert_eq(admin_objects_put(store, "a", base_bytes_text("x")), ADMIN_OBJECTS_FAILED);
    cr_assert_str_eq(store->failure.text, "s3://bucket/p/a cannot be written: cancelled");
    struct admin_objects *twin = admin_objects_twin(store);
    admin_objects_close(store);
    cr_assert(twin->is_cancelled == NULL && strcmp(twin->location, "s3://bucket/p") == 0);
    admin_objects_close(twin);
}
