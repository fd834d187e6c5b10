/*
 * admin/services/record/burst -- reads the images of some vnodes from the views of one point, while later points go
 * on. These points list the images once they are durable.
 */
#ifndef TORC_ADMIN_SERVICES_RECORD_BURST_H
#define TORC_ADMIN_SERVICES_RECORD_BURST_H

#include "admin/client/cut/snapshot.h"
#include "admin/services/record/context.h"

struct recorder_burst; /* Opaque. */

/* Takes over the snapshot's views, and copies what it needs of the vnodes v with wanted[v]. The point is durable. */
struct recorder_burst *recorder_burst_new(struct recorder_context *context,
                                          struct cut_snapshot *snapshot, uint64_t point,
                                          const bool *wanted);
/* `discards` deletes the objects that have no finished image. NULL is a no-op. */
void recorder_burst_free(struct recorder_burst *burst, bool discards);

/* Returns true once the burst has read all that it will, has stored it, and has ended its views. */
bool recorder_burst_read(struct recorder_burst *burst);
/* The burst begins no further image. */
void recorder_burst_cut_short(struct recorder_burst *burst);
/* Ends the views at once. Only recorder_burst_free may follow. */
void recorder_burst_leave(struct recorder_burst *burst);
/* Gives a new point the images that have become durable, and returns their number. */
uint32_t recorder_burst_list(struct recorder_burst *burst, struct admin_history_state *after);
/* Why some images are missing. "": nothing has failed. */
const struct admin_error *recorder_burst_failure(const struct recorder_burst *burst);

#endif /* TORC_ADMIN_SERVICES_RECORD_BURST_H */
