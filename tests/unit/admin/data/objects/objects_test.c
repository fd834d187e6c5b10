#include "admin/data/objects/objects.h"

#include <criterion/criterion.h>

#include "tests/lib/memory_objects.h"

static const struct admin_objects_calls *real;

static enum admin_objects_status put_always(struct admin_objects *objects, const char *name,
                                            struct base_bytes bytes, bool must_be_new)
{
    (void)must_be_new;
    return real->put(objects, name, bytes, false);
}

static enum admin_objects_status put_and_refuse(struct admin_objects *objects, const char *name,
                                                struct base_bytes bytes, bool must_be_new)
{
    enum admin_objects_status status = real->put(objects, name, bytes, false);
    return must_be_new ? ADMIN_OBJECTS_EXISTS : status;
}

/* The probe believes neither a store that ignores the condition, nor one that only pretends to keep it. */
Test(objects, the_probe_finds_an_ignored_condition)
{
    struct admin_objects *store = admin_objects_memory();
    struct base_builder bytes = base_builder_empty(base_allocator_system());
    struct admin_objects_calls calls = *(real = store->calls);
    store->calls = &calls;
    cr_assert_eq(admin_objects_probe(store, "probe"), ADMIN_OBJECTS_OK);
    for (int i = 0; i < 2; i++) {
        calls.put = i == 0 ? put_always : put_and_refuse;
        cr_assert_eq(admin_objects_probe(store, "probe"), ADMIN_OBJECTS_FAILED);
        cr_assert_not_null(strstr(store->failure.text, "ignores the condition"));
        cr_assert_eq(admin_objects_get(store, "probe", &bytes), ADMIN_OBJECTS_NOT_FOUND);
    }
    admin_objects_close(store);
}

/* A long location does not push the name and the reason out of a failure. */
Test(objects, a_failure_names_the_object)
{
    static struct admin_objects store;
    memset(store.location, 'x', sizeof(store.location) - 1);
    cr_assert_eq(admin_objects_delete(&store, "a/.b"), ADMIN_OBJECTS_FAILED);
    cr_assert_not_null(strstr(store.failure.text, "x/a/.b is no valid name of an object"));
}
