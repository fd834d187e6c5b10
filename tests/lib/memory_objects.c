/* A sorted array, which all twins share under a mutex. */
#include "tests/lib/memory_objects.h"

#include <pthread.h>
#include <stdio.h>
#include <string.h>

#include "lib/base/search.h"

struct object {
    char name[ADMIN_OBJECT_NAME_SIZE];
    struct base_builder bytes;
};

struct contents {
    pthread_mutex_t mutex;
    struct object **objects;
    size_t count, capacity, handle_count;
};

struct memory {
    struct admin_objects head;
    struct contents *contents;
};

static struct contents *lock(struct admin_objects *objects)
{
    struct contents *contents = ((struct memory *)objects)->contents;
    pthread_mutex_lock(&contents->mutex);
    return contents;
}

static enum admin_objects_status unlock(struct contents *contents, enum admin_objects_status status)
{
    pthread_mutex_unlock(&contents->mutex);
    return status;
}

/* Returns the place of the first object whose name is not less. */
static size_t place_of(const struct contents *contents, const char *name)
{
    return BASE_LOWER_BOUND(i, contents->count, strcmp(contents->objects[i]->name, name) < 0);
}

static bool is_at(const struct contents *contents, size_t at, const char *name)
{
    return at < contents->count && strcmp(contents->objects[at]->name, name) == 0;
}

static void free_object(struct object *object)
{
    base_builder_fini(&object->bytes);
    base_free(base_allocator_system(), object, sizeof(*object));
}

static enum admin_objects_status put(struct admin_objects *objects, const char *name,
                                     struct base_bytes bytes, bool must_be_new)
{
    const struct base_allocator *heap = base_allocator_system();
    struct contents *contents = lock(objects);
    size_t at = place_of(contents, name);
    if (!is_at(contents, at, name)) {
        contents->objects = base_array_reserve(heap, (void *)contents->objects, &contents->capacity,
                                               contents->count + 1, sizeof(struct object *));
        memmove((void *)&contents->objects[at + 1], (void *)&contents->objects[at],
                (contents->count++ - at) * sizeof(struct object *));
        contents->objects[at] = base_alloc(heap, sizeof(struct object));
        snprintf(contents->objects[at]->name, ADMIN_OBJECT_NAME_SIZE, "%s", name);
        contents->objects[at]->bytes = base_builder_empty(heap);
    } else if (must_be_new) {
        return unlock(contents, ADMIN_OBJECTS_EXISTS);
    }
    base_builder_clear(&contents->objects[at]->bytes);
    base_builder_append(&contents->objects[at]->bytes, bytes);
    return unlock(contents, ADMIN_OBJECTS_OK);
}

static enum admin_objects_status get(struct admin_objects *objects, const char *name,
                                     struct base_builder *bytes)
{
    struct contents *contents = lock(objects);
    size_t at = place_of(contents, name);
    if (!is_at(contents, at, name))
        return unlock(contents, ADMIN_OBJECTS_NOT_FOUND);
    base_builder_append(bytes, base_builder_bytes(&contents->objects[at]->bytes));
    return unlock(contents, ADMIN_OBJECTS_OK);
}

/* Replaces `name` by the next one of the list. False: there is none. */
static bool next(const struct contents *contents, const struct admin_objects_query *query,
                 char name[ADMIN_OBJECT_NAME_SIZE], uint64_t *ret_size)
{
    char found[ADMIN_OBJECT_NAME_SIZE];
    size_t prefix_size = strlen(query->prefix);
    size_t at = place_of(contents, strcmp(name, query->prefix) > 0 ? name : query->prefix);
    for (; at < contents->count; at++) {
        memcpy(found, contents->objects[at]->name, sizeof(found));
        if (strncmp(found, query->prefix, prefix_size) != 0)
            break;
        char *slash = strchr(found + prefix_size, '/');
        if (query->folders && slash != NULL)
            slash[1] = '\0';
        if ((query->folders && slash == NULL) || strcmp(found, name) <= 0)
            continue;
        memcpy(name, found, sizeof(found));
        *ret_size = query->folders ? 0 : contents->objects[at]->bytes.size;
        return true;
    }
    return false;
}

static enum admin_objects_status list(struct admin_objects *objects,
                                      const struct admin_objects_query *query,
                                      admin_object_taker take, void *context)
{
    char name[ADMIN_OBJECT_NAME_SIZE];
    snprintf(name, sizeof(name), "%s", query->after);
    for (;;) {
        uint64_t size;
        struct contents *contents = lock(objects);
        bool is_found = next(contents, query, name, &size);
        pthread_mutex_unlock(&contents->mutex);
        if (!is_found || !take(context, name, size))
            return ADMIN_OBJECTS_OK;
    }
}

static enum admin_objects_status remove_object(struct admin_objects *objects, const char *name)
{
    struct contents *contents = lock(objects);
    size_t at = place_of(contents, name);
    if (is_at(contents, at, name)) {
        free_object(contents->objects[at]);
        memmove((void *)&contents->objects[at], (void *)&contents->objects[at + 1],
                (--contents->count - at) * sizeof(struct object *));
    }
    return unlock(contents, ADMIN_OBJECTS_OK);
}

static struct admin_objects *handle_of(struct contents *contents);

static struct admin_objects *twin(struct admin_objects *objects)
{
    return handle_of(((struct memory *)objects)->contents);
}

static void close_handle(struct admin_objects *objects)
{
    const struct base_allocator *heap = base_allocator_system();
    struct contents *contents = lock(objects);
    bool is_last = --contents->handle_count == 0;
    pthread_mutex_unlock(&contents->mutex);
    base_free(heap, objects, sizeof(struct memory));
    if (!is_last)
        return;
    for (size_t i = 0; i < contents->count; i++)
        free_object(contents->objects[i]);
    base_array_free(heap, (void *)contents->objects, &contents->capacity, sizeof(struct object *));
    pthread_mutex_destroy(&contents->mutex);
    base_free(heap, contents, sizeof(*contents));
}

static struct admin_objects *handle_of(struct contents *contents)
{
    static const struct admin_objects_calls calls = {.put = put,
                                                     .get = get,
                                                     .list = list,
                                                     .remove = remove_object,
                                                     .twin = twin,
                                                     .close = close_handle};
    struct memory *memory = base_alloc(base_allocator_system(), sizeof(*memory));
    *memory = (struct memory){{.calls = &calls, .location = "memory"}, contents};
    lock(&memory->head)->handle_count++;
    pthread_mutex_unlock(&contents->mutex);
    return &memory->head;
}

struct admin_objects *admin_objects_memory(void)
{
    struct contents *contents = base_alloc_zero(base_allocator_system(), sizeof(*contents));
    pthread_mutex_init(&contents->mutex, NULL);
    return handle_of(contents);
}
