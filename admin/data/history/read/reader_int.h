/*
 * admin/data/history/read/reader_int -- what the files of the reader share.
 */
#ifndef TORC_ADMIN_DATA_HISTORY_READ_READER_INT_H
#define TORC_ADMIN_DATA_HISTORY_READ_READER_INT_H

#include "admin/data/history/read/fetcher.h"
#include "admin/data/history/read/reader.h"

struct admin_history_reader {
    struct admin_objects *objects;
    struct admin_fetcher *fetcher;
    struct admin_history_object culprit;
    bool met_foreign;
    struct admin_error failure;
};

/* Sets the failure to the culprit's path and the text, and returns `status`, but TORC_DAMAGED for TORC_FOREIGN.
 * A culprit of size 0 is a point. */
enum torc_status admin_reader_blame(struct admin_history_reader *reader, enum torc_status status,
                                    struct admin_history_object culprit, const char *flaw);

/* Takes the result of a caller's function. It leaves the failure alone, since that function may have used the reader. */
static inline enum torc_status admin_reader_goes_on(bool goes_on)
{
    return goes_on ? TORC_OK : TORC_CLOSED;
}

static inline struct admin_history_object admin_reader_point(uint64_t number)
{
    return (struct admin_history_object){.point = number};
}

/* These check what was fetched, and set the failure. */
enum torc_status admin_reader_open_point(struct admin_history_reader *reader, uint64_t number,
                                         const struct admin_fetched *fetched, bool is_front,
                                         struct admin_history_point *ret_point);
enum torc_status admin_reader_open_object(struct admin_history_reader *reader,
                                          const struct admin_history_object *object,
                                          const struct admin_fetched *fetched);
enum torc_status admin_reader_check_size(struct admin_history_reader *reader,
                                         const struct admin_history_object *object, uint64_t size);

#endif /* TORC_ADMIN_DATA_HISTORY_READ_READER_INT_H */
