#include "admin/data/objects/objects.h"

#include <string.h>

#include "lib/base/assert.h"

enum { LOCATION_SHOWN_MAX = 300 }; /* Leaves room for the name and the reason. */

bool admin_object_name_is_valid(const char *name)
{
    bool begins_part = true;
    for (const char *at = name; *at != '\0'; at++) {
        if ((unsigned char)*at < ' ' || *at == 0x7f || (begins_part && (*at == '/' || *at == '.')))
            return false;
        begins_part = *at == '/';
    }
    return !begins_part && strlen(name) < ADMIN_OBJECT_NAME_SIZE;
}

struct admin_text admin_object_path(const struct admin_objects *objects, const char *name)
{
    return admin_text("%.*s%s%.*s", LOCATION_SHOWN_MAX, objects->location,
                      name[0] != '\0' ? "/" : "", ADMIN_OBJECT_NAME_SIZE, name);
}

/* Names may come from the contents of other objects, so a bad one is a failure and no assertion. */
static bool check_name(struct admin_objects *objects, const char *name)
{
    return admin_object_name_is_valid(name) ||
           ADMIN_FAIL_INTO(&objects->failure, "%s is no valid name of an object",
                           admin_object_path(objects, name).text);
}

struct admin_objects *admin_objects_twin(struct admin_objects *objects)
{
    return objects->calls->twin(objects);
}

void admin_objects_close(struct admin_objects *objects)
{
    if (objects != NULL)
        objects->calls->close(objects);
}

static enum admin_objects_status put(struct admin_objects *objects, const char *name,
                                     struct base_bytes bytes, bool must_be_new)
{
    if (!check_name(objects, name))
        return ADMIN_OBJECTS_FAILED;
    if (bytes.size > ADMIN_OBJECT_SIZE_MAX)
        return ADMIN_FAIL_AS(ADMIN_OBJECTS_FAILED, &objects->failure,
                             "%s cannot be written: it has %zu bytes, and the limit is %d",
                             admin_object_path(objects, name).text, bytes.size,
                             ADMIN_OBJECT_SIZE_MAX);
    enum admin_objects_status status = objects->calls->put(objects, name, bytes, must_be_new);
    return status == ADMIN_OBJECTS_EXISTS
               ? ADMIN_FAIL_AS(status, &objects->failure, "%s exists already",
                               admin_object_path(objects, name).text)
               : status;
}

enum admin_objects_status admin_objects_put(struct admin_objects *objects, const char *name,
                                            struct base_bytes bytes)
{
    return put(objects, name, bytes, false);
}

enum admin_objects_status admin_objects_put_new(struct admin_objects *objects, const char *name,
                                                struct base_bytes bytes)
{
    return put(objects, name, bytes, true);
}

enum admin_objects_status admin_objects_get(struct admin_objects *objects, const char *name,
                                            struct base_builder *bytes)
{
    return admin_objects_get_front(objects, name, SIZE_MAX, bytes);
}

enum admin_objects_status admin_objects_get_front(struct admin_objects *objects, const char *name,
                                                  size_t size, struct base_builder *bytes)
{
    TORC_ASSERT(size > 0);
    bytes->size = 0;
    if (!check_name(objects, name))
        return ADMIN_OBJECTS_FAILED;
    enum admin_objects_status status =
        size < ADMIN_OBJECT_SIZE_MAX && objects->calls->get_front != NULL
            ? objects->calls->get_front(objects, name, size, bytes)
            : objects->calls->get(objects, name, bytes);
    if (status != ADMIN_OBJECTS_OK)
        bytes->size = 0;
    if (bytes->size > size)
        bytes->size = size;
    return status == ADMIN_OBJECTS_NOT_FOUND
               ? ADMIN_FAIL_AS(status, &objects->failure, "%s is missing",
                               admin_object_path(objects, name).text)
               : status;
}

struct counting {
    admin_object_taker take;
    void *context;
    uint32_t left; /* 0: no limit. */
};

static bool take_counted(void *context, const char *name, uint64_t size)
{
    struct counting *counting = context;
    return counting->take(counting->context, name, size) &&
           (counting->left == 0 || --counting->left > 0);
}

enum admin_objects_status admin_objects_list(struct admin_objects *objects,
                                             struct admin_objects_query query,
                                             admin_object_taker take, void *context)
{
    struct counting counting = {take, context, query.count_max};
    query.prefix = query.prefix != NULL ? query.prefix : "";
    query.after = query.after != NULL ? query.after : "";
    if (!admin_object_name_is_valid(admin_text("%sx", query.prefix).text) ||
        strlen(query.after) >= ADMIN_OBJECT_NAME_SIZE)
        return ADMIN_FAIL_AS(ADMIN_OBJECTS_FAILED, &objects->failure,
                             "%s cannot be listed: the prefix or the start is no valid name",
                             admin_object_path(objects, query.prefix).text);
    return objects->calls->list(objects, &query, take_counted, &counting);
}

enum admin_objects_status admin_objects_delete(struct admin_objects *objects, const char *name)
{
    return check_name(objects, name) ? objects->calls->remove(objects, name) : ADMIN_OBJECTS_FAILED;
}

enum admin_objects_fitness admin_objects_test(struct admin_objects *objects, const char *name,
                                              bool must_delete)
{
    const struct base_bytes first = base_bytes_text("first"), second = base_bytes_text("second");
    if (admin_objects_put(objects, name, first) != ADMIN_OBJECTS_OK)
        return ADMIN_OBJECTS_UNTESTED;
    struct base_builder seen = base_builder_empty(base_allocator_system());
    enum admin_objects_status again = admin_objects_put_new(objects, name, second);
    bool is_answered = (again == ADMIN_OBJECTS_OK || again == ADMIN_OBJECTS_EXISTS) &&
                       admin_objects_get(objects, name, &seen) == ADMIN_OBJECTS_OK;
    bool is_kept =
        again == ADMIN_OBJECTS_EXISTS && base_bytes_equal(base_builder_bytes(&seen), first);
    base_builder_fini(&seen);
    /* A delete that succeeds leaves `failure` as it is. */
    if ((admin_objects_delete(objects, name) != ADMIN_OBJECTS_OK && must_delete) ||
        (!is_answered && !objects->has_refused_condition))
        return ADMIN_OBJECTS_UNTESTED;
    if (is_answered && is_kept)
        return ADMIN_OBJECTS_KEEPS_CONDITION;
    ADMIN_FAIL_INTO(&objects->failure,
                    "%s %s the condition of a PUT (If-None-Match), so two writers could overwrite "
                    "each other",
                    admin_object_path(objects, "").text,
                    is_answered ? "ignores" : "does not implement");
    return is_answered ? ADMIN_OBJECTS_IGNORES_CONDITION : ADMIN_OBJECTS_REFUSES_CONDITION;
}

enum admin_objects_status admin_objects_probe(struct admin_objects *objects, const char *name)
{
    enum admin_objects_fitness fitness = admin_objects_test(objects, name, true /* must_delete */);
    if (fitness == ADMIN_OBJECTS_KEEPS_CONDITION)
        return ADMIN_OBJECTS_OK;
    if (fitness != ADMIN_OBJECTS_UNTESTED)
        ADMIN_APPEND(objects->failure.text,
                     ". Use a store that supports conditional writes, or a directory");
    return ADMIN_OBJECTS_FAILED;
}
