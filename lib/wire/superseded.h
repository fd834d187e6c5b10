/*
 * lib/wire/superseded -- the loading mark with which a recorder closes its cluster after a standby was promoted.
 */
#ifndef TORC_LIB_WIRE_SUPERSEDED_H
#define TORC_LIB_WIRE_SUPERSEDED_H

/* The kind of the mark is WIRE_MARK_STANDBY, so only its source says why the cluster is closed. From feature level 24
 * on. */
#define WIRE_SUPERSEDED_SOURCE "superseded by its standby"

#endif /* TORC_LIB_WIRE_SUPERSEDED_H */
