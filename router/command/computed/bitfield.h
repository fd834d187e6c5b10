/*
 * router/command/computed/bitfield -- BITFIELD and BITFIELD_RO read and write integers of 1 to 64
 * bits anywhere in a value.
 *
 * Nodes have no operation for this. The router reads the value with its version, computes the new
 * value here, and writes it on the condition that the version is still the same. Of a large value it
 * reads and writes only the bytes of the fields. So the command is atomic and runs at most once, like
 * every write. It costs two rounds, and two more each time another client changes the value meanwhile.
 */
#ifndef TORC_ROUTER_COMMAND_COMPUTED_BITFIELD_H
#define TORC_ROUTER_COMMAND_COMPUTED_BITFIELD_H

#include <stddef.h>
#include <stdint.h>

#include "lib/base/bytes.h"
#include "lib/base/builder.h"
#include "router/command/computation.h"

/* Whether the words, from the command's name on, are right. Else Redis's error was appended to
 * `error`, without its line end. */
bool router_bitfield_check(const struct base_bytes *args, size_t arg_count, bool read_only,
                           struct base_builder *error);
/* The size that the value needs for all writes. 0: there are none. The words must be right, as for
 * the next function. */
uint64_t router_bitfield_size(const struct base_bytes *args, size_t arg_count);
/* Runs all subcommands on the value, which has that size at least, and appends the reply. Returns
 * whether a byte has changed. */
bool router_bitfield_run(const struct base_bytes *args, size_t arg_count, unsigned protocol,
                         struct base_builder *value, struct base_builder *reply);
/* These two are `next_range` and `compute_ranges` of struct router_computation. */
bool router_bitfield_next_range(const struct base_bytes *args, size_t arg_count, size_t *cursor,
                                struct wire_positions *ret_positions);
bool router_bitfield_run_on(const struct base_bytes *args, size_t arg_count, unsigned protocol,
                            uint64_t size_max, const struct router_string *string,
                            struct base_builder *reply);

#endif /* TORC_ROUTER_COMMAND_COMPUTED_BITFIELD_H */
