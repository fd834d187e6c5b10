/*
 * shard/store/driver/damage -- the file DIR/damaged, which records that a data directory is damaged and
 * what was found. Later starts use neither state nor log until a rebuild or an operator removes the
 * file.
 */
#ifndef TORC_SHARD_STORE_DRIVER_DAMAGE_H
#define TORC_SHARD_STORE_DRIVER_DAMAGE_H

#include <stddef.h>

#define STORE_DAMAGE_FILE "damaged"

enum { STORE_DAMAGE_TEXT_SIZE = 1024 };

/* Writes "TIME TEXT" durably, cut to STORE_DAMAGE_TEXT_SIZE. Keeps an existing file, because the
 * first error is the most useful. Returns false, with errno set, if there is no file afterwards. */
bool store_damage_note(const char *directory, const char *text);

/* Reads the file as one line. Returns false if there is none. */
bool store_damage_read(const char *directory, char ret_text[STORE_DAMAGE_TEXT_SIZE]);

#endif /* TORC_SHARD_STORE_DRIVER_DAMAGE_H */
