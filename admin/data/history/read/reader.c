#include "admin/data/history/read/reader.h"

#include <inttypes.h>

#include "admin/cli/text.h"
#include "admin/data/history/read/reader_int.h"

struct admin_history_reader *admin_history_reader_new(struct admin_objects *objects,
                                                      unsigned threads)
{
    struct admin_history_reader *reader = base_alloc_zero(base_allocator_system(), sizeof(*reader));
    reader->objects = objects;
    reader->fetcher = admin_fetcher_new(objects, threads);
    return reader;
}

void admin_history_reader_free(struct admin_history_reader *reader)
{
    if (reader == NULL)
        return;
    admin_fetcher_free(reader->fetcher);
    base_free(base_allocator_system(), reader, sizeof(*reader));
}

const char *admin_history_reader_failure(const struct admin_history_reader *reader)
{
    return reader->failure.text;
}

struct admin_history_object admin_history_reader_culprit(const struct admin_history_reader *reader)
{
    return reader->culprit;
}

bool admin_history_reader_met_foreign(const struct admin_history_reader *reader)
{
    return reader->met_foreign;
}

enum torc_status admin_reader_blame(struct admin_history_reader *reader, enum torc_status status,
                                    struct admin_history_object culprit, const char *flaw)
{
    const struct admin_history_name name = culprit.size == 0
                                               ? admin_history_point_name(culprit.point)
                                               : admin_history_object_name(&culprit);
    ADMIN_FAIL_INTO(&reader->failure, "%s/%s %s", reader->objects->location, name.text, flaw);
    reader->culprit = culprit;
    reader->met_foreign = status == TORC_FOREIGN;
    return reader->met_foreign ? TORC_DAMAGED : status;
}

static enum torc_status fetched_check(struct admin_history_reader *reader,
                                      struct admin_history_object object,
                                      const struct admin_fetched *fetched)
{
    if (fetched->status == ADMIN_OBJECTS_NOT_FOUND)
        return admin_reader_blame(reader, TORC_NOT_FOUND, object, "is missing");
    return fetched->status == ADMIN_OBJECTS_OK
               ? TORC_OK
               : ADMIN_FAIL_AS(TORC_IO, &reader->failure, "%s", fetched->failure.text);
}

enum torc_status admin_reader_open_point(struct admin_history_reader *reader, uint64_t number,
                                         const struct admin_fetched *fetched, bool is_front,
                                         struct admin_history_point *ret_point)
{
    const struct admin_history_object place = admin_reader_point(number);
    struct base_bytes bytes = base_builder_bytes(&fetched->bytes);
    enum torc_status status = fetched_check(reader, place, fetched);
    if (status != TORC_OK)
        return status;
    status = is_front ? admin_history_front_read(bytes, ret_point)
                      : admin_history_point_read(bytes, ret_point);
    if (status == TORC_NEWER)
        return admin_reader_blame(reader, status, place,
                                  "was written by a later version of torc; use its torc-admin");
    if (status != TORC_OK)
        return admin_reader_blame(reader, status, place, "is damaged or truncated");
    if (ret_point->head.number != number)
        return admin_reader_blame(
            reader, TORC_DAMAGED, place,
            admin_text("is a copy of point %" PRIu64, ret_point->head.number).text);
    return TORC_OK;
}

enum torc_status admin_reader_check_size(struct admin_history_reader *reader,
                                         const struct admin_history_object *object, uint64_t size)
{
    if (size == object->size)
        return TORC_OK;
    return admin_reader_blame(
        reader, TORC_DAMAGED, *object,
        admin_text("is %s: it has %" PRIu64 " bytes, and should have %" PRIu64,
                   size < object->size ? "truncated" : "damaged", size, object->size)
            .text);
}

enum torc_status admin_reader_open_object(struct admin_history_reader *reader,
                                          const struct admin_history_object *object,
                                          const struct admin_fetched *fetched)
{
    enum torc_status status = fetched_check(reader, *object, fetched);
    if (status == TORC_OK)
        status = admin_reader_check_size(reader, object, fetched->bytes.size);
    if (status == TORC_OK &&
        !admin_history_object_matches(object, base_builder_bytes(&fetched->bytes)))
        return admin_reader_blame(reader, TORC_DAMAGED, *object,
                                  "is damaged: its checksum is wrong");
    return status;
}

enum torc_status admin_history_read_object(struct admin_history_reader *reader,
                                           const struct admin_history_object *object)
{
    struct admin_lane lane = {.fetcher = reader->fetcher};
    admin_lane_add(&lane, admin_history_object_name(object), object->size, false /* is_front */);
    enum torc_status status = admin_reader_open_object(reader, object, admin_lane_wait(&lane, 0));
    admin_lane_clear(&lane);
    return status;
}
