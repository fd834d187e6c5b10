/*
 * lib/collection/commands/geo_int -- what the geo commands share, and their stand-ins (call.h).
 */
#ifndef TORC_LIB_COLLECTION_COMMANDS_GEO_INT_H
#define TORC_LIB_COLLECTION_COMMANDS_GEO_INT_H

#include "lib/collection/commands/commands_int.h"
#include "lib/collection/earth.h"

/* ---- geo.c. False: the run has failed. ---- */

/* Reads a longitude, and the latitude behind it. */
bool collection_position_read(struct collection_run *run, size_t word,
                              struct collection_position *ret_position);
bool collection_unit_read(struct collection_run *run, size_t word, double *ret_metres);

void collection_reply_position(struct collection_run *run, struct collection_position position);
void collection_reply_distance(struct collection_run *run, double distance);

void collection_position_word_append(struct base_builder *words,
                                     struct collection_position position);

/* Appends the words behind the key of the ZADD that does the same as this GEOADD. */
bool collection_geoadd_words(struct collection_run *run, struct base_builder *words);

/* ---- geo_search.c ---- */

/* Appends the words behind the key of a command that reads the pages with which this search begins. Returns
 * that command, which means nothing if the run has failed. It opens no key. */
enum collection_command_id collection_search_stand_in(struct collection_run *run,
                                                      enum collection_command_id id,
                                                      struct base_builder *words);

#endif /* TORC_LIB_COLLECTION_COMMANDS_GEO_INT_H */
