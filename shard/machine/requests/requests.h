/*
 * shard/machine/requests/requests -- what a leader asks about clients' requests: their keys, and their work.
 * machine.h includes it.
 */
#ifndef TORC_SHARD_MACHINE_REQUESTS_REQUESTS_H
#define TORC_SHARD_MACHINE_REQUESTS_REQUESTS_H

#include "shard/machine/state/state.h"

/* Returns the request with its keys as they are stored and locked, which differ after a swap of
 * databases. `encoded` stays as it is. Valid until the next call that changes the machine. */
struct wire_request shard_request_stored(struct shard_machine *machine,
                                         const struct wire_request *request);
/* Returns true if all keys of a request are those of clients, if it is one swap of all vnodes, or if
 * it is a valid request about stages. */
bool shard_request_keys_fit(const struct shard_machine *machine,
                            const struct wire_request *request);

/* Returns the work of all entries and reads since the last call. */
uint64_t shard_machine_take_work(struct shard_machine *machine);
/* The rows that SCAN, COUNT and CLEAR have read since the start. */
uint64_t shard_machine_rows_walked(const struct shard_machine *machine);

/* The limit of the request records that a leader names in its next entry. */
uint64_t shard_machine_records_max(const struct shard_machine *machine);
/* Returns true if the request records have room for an answer of this size now. */
bool shard_machine_takes_record(const struct shard_machine *machine, size_t answer_size);

#endif /* TORC_SHARD_MACHINE_REQUESTS_REQUESTS_H */
