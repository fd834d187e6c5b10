/*
 * tests/sim/recording -- `torc-admin history record` under all faults, in runs with --history.
 *
 *   recording.c         drives the product's recorder, kills it, and runs its jobs on an archive in memory that fails
 *   recording_backup.c  reads whole cuts, as a backup does
 *   check_points.c      notes the cluster's rows at each cut, and compares each complete point and each backup with them
 */
#ifndef TORC_TESTS_SIM_RECORDING_H
#define TORC_TESTS_SIM_RECORDING_H

#include <stdint.h>

#include "lib/wire/body.h"

struct admin_objects;
struct move_row;
struct sim;
struct sim_backup;
struct sim_head;
struct sim_points;

enum {
    RECORDING_BACKUP_LIFE = 1 << 20
}; /* Above the lives of all other tools. Those of recorders follow. */

/* recording.c */
/* Call it when the cluster is born. */
void recording_begin(struct sim *sim);
void recording_step(struct sim *sim);
/* Returns true if the route (sim_route) is that of a recorder, or of the backups beside them. */
bool recording_has_route(uint64_t route);
void recording_receive(struct sim *sim, const struct sim_head *head,
                       const struct wire_envelope *envelope);
/* If a journal has yet to overflow, lets the clients write on without faults, for a limited time. */
void recording_await_overflow(struct sim *sim);
/* Call it after the faults. Waits for a complete point, ends the history, and waits until the journals are gone. */
void recording_end(struct sim *sim);

/* recording_backup.c */
struct sim_backup *recording_backup_new(struct sim *sim, struct sim_points *points,
                                        uint64_t journal_size);
void recording_backup_free(struct sim_backup *backup);
/* Returns when it is due again. */
uint64_t recording_backup_step(struct sim_backup *backup, bool may_begin);
void recording_backup_receive(struct sim_backup *backup, const struct wire_envelope *envelope,
                              const ProtobufCMessage *body);

/* check_points.c */
/* Borrows the archive. */
struct sim_points *check_points_new(struct sim *sim, struct admin_objects *archive);
void check_points_free(struct sim_points *points);
/* A recorder is about to release the nodes. If its cut succeeds, they all hold now. */
void check_points_cut(struct sim_points *points, uint64_t cut, uint64_t journal_size_max);
/* Checks the points that the archive has got since the last call. Returns the simulated time of the cut of the newest
 * complete point, or 0. */
uint64_t check_points_added(struct sim_points *points);
/* Checks all points once more: no later job may have harmed one. */
void check_points_again(struct sim_points *points);
/* These take the rows of one backup, and compare them with its cut. */
void check_points_backup_begin(struct sim_points *points);
bool check_points_backup_row(void *points, uint32_t vnode, const struct move_row *row);
void check_points_backup_end(struct sim_points *points, uint64_t cut);

#endif /* TORC_TESTS_SIM_RECORDING_H */
