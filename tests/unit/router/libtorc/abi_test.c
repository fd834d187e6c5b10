/*
 * Compiled programs contain sizes of structs, offsets of members and numbers of constants from
 * router/torc.h. This file fails to compile if one of them changes, which would need a new SONAME.
 * New members behind the last one and new constants do not.
 */
#include "router/torc.h"

#define SIZE(type, size) static_assert(sizeof(struct type) == (size), #type " has another size")
#define AT(type, member, offset)                                                                   \
    static_assert(offsetof(struct type, member) == (offset), #type "." #member " lies elsewhere")
#define IS(name, number) static_assert((name) == (number), #name " is another number")

#if defined(__LP64__)
SIZE(torc_bytes, 16);
AT(torc_bytes, data, 0);
AT(torc_bytes, size, 8);

SIZE(torc_options, 80);
AT(torc_options, struct_size, 0);
AT(torc_options, cluster, 8);
AT(torc_options, seeds, 16);
AT(torc_options, seed_count, 24);
AT(torc_options, completion, 32);
AT(torc_options, timeout_ms, 36);
AT(torc_options, inflight_max, 40);
AT(torc_options, inflight_size_max, 48);
AT(torc_options, key_rollout, 56);
AT(torc_options, cluster_file, 64);
AT(torc_options, key_file, 72);

SIZE(torc_counters, 64);
AT(torc_counters, calls, 0);
AT(torc_counters, happened, 8);
AT(torc_counters, did_not_happen, 16);
AT(torc_counters, unknown, 24);
AT(torc_counters, refused, 32);
AT(torc_counters, copies, 40);
AT(torc_counters, leader_changes, 48);
AT(torc_counters, inflight, 56);

SIZE(torc_write, 64);
AT(torc_write, struct_size, 0);
AT(torc_write, condition, 8);
AT(torc_write, version, 16);
AT(torc_write, value, 24);
AT(torc_write, expiry, 40);
AT(torc_write, expiry_ms, 48);
AT(torc_write, flags, 56);

SIZE(torc_call_options, 24);
AT(torc_call_options, struct_size, 0);
AT(torc_call_options, timeout_ms, 8);
AT(torc_call_options, consistency, 12);
AT(torc_call_options, staleness_ms, 16);

SIZE(torc_result, 48);
AT(torc_result, kind, 0);
AT(torc_result, status, 4);
AT(torc_result, number, 8);
AT(torc_result, version, 16);
AT(torc_result, expiry_ms, 24);
AT(torc_result, bytes, 32);

SIZE(torc_scan_options, 40);
AT(torc_scan_options, struct_size, 0);
AT(torc_scan_options, start, 8);
AT(torc_scan_options, page, 16);
AT(torc_scan_options, timeout_ms, 20);
AT(torc_scan_options, prefix, 24);

SIZE(torc_words, 16);
AT(torc_words, words, 0);
AT(torc_words, count, 8);

SIZE(torc_command_options, 32);
AT(torc_command_options, struct_size, 0);
AT(torc_command_options, database, 8);
AT(torc_command_options, tag, 16);
AT(torc_command_options, watch, 24);

/* Programs index arrays of these, so the struct cannot even grow. */
SIZE(torc_value, 56);
AT(torc_value, kind, 0);
AT(torc_value, integer, 8);
AT(torc_value, real, 16);
AT(torc_value, bytes, 24);
AT(torc_value, items, 40);
AT(torc_value, count, 48);
#endif

IS(TORC_OK, 0);
IS(TORC_INVALID, 2);
IS(TORC_NO_MEMORY, 3);
IS(TORC_TOO_LARGE, 5);
IS(TORC_NOT_FOUND, 6);
IS(TORC_BUSY, 10);
IS(TORC_TIMEOUT, 11);
IS(TORC_UNKNOWN, 12);
IS(TORC_IO, 13);
IS(TORC_UNSUPPORTED, 18);
IS(TORC_CONDITION, 19);
IS(TORC_CLOSED, 20);
IS(TORC_LOADING, 21);
IS(TORC_DENIED, 22);
IS(TORC_HAPPENED, 1);
IS(TORC_DID_NOT_HAPPEN, 2);
IS(TORC_OUTCOME_UNKNOWN, 3);
IS(TORC_COMPLETE_ON_THREAD, 0);
IS(TORC_COMPLETE_BY_DISPATCH, 1);
IS(TORC_TEXT_SIZE, 256);
IS(TORC_IF_ALWAYS, 0);
IS(TORC_IF_ABSENT, 1);
IS(TORC_IF_PRESENT, 2);
IS(TORC_IF_VERSION, 3);
IS(TORC_IF_VALUE, 4);
IS(TORC_IF_NO_EXPIRY, 5);
IS(TORC_IF_EXPIRY, 6);
IS(TORC_IF_LATER, 7);
IS(TORC_IF_EARLIER, 8);
IS(TORC_IF_EXPIRY_EARLIER, 9);
IS(TORC_EXPIRY_NONE, 0);
IS(TORC_EXPIRY_KEEP, 1);
IS(TORC_EXPIRY_RELATIVE, 2);
IS(TORC_EXPIRY_ABSOLUTE, 3);
IS(TORC_RETURN_OLD, 1);
IS(TORC_RANGE_BITS, 1);
IS(TORC_RANGE_NO_END, 2);
IS(TORC_READ_QUORUM, 0);
IS(TORC_READ_LEASE, 1);
IS(TORC_READ_STALE, 2);
IS(TORC_RESULT_NONE, 0);
IS(TORC_RESULT_NUMBER, 1);
IS(TORC_RESULT_BYTES, 2);
IS(TORC_VALUE_NULL, 0);
IS(TORC_VALUE_INTEGER, 1);
IS(TORC_VALUE_DOUBLE, 2);
IS(TORC_VALUE_BYTES, 3);
IS(TORC_VALUE_STATUS, 4);
IS(TORC_VALUE_ERROR, 5);
IS(TORC_VALUE_ARRAY, 6);
IS(TORC_VALUE_SET, 7);
IS(TORC_VALUE_MAP, 8);

int main(void)
{
    return 0; /* The compiler has checked all. */
}
