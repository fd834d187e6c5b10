/* tests/sim/resp -- RESP as a client speaks it: writes commands and reads replies. It shares no
 * code with router/resp, so a mistake there is not repeated here. */
#ifndef TORC_TESTS_SIM_RESP_H
#define TORC_TESTS_SIM_RESP_H

#include <stddef.h>
#include <stdint.h>

#include "lib/base/bytes.h"

struct resp_out {
    uint8_t bytes[16384];
    size_t size;
};

/* `arg_count` calls of resp_arg must follow. */
void resp_command(struct resp_out *out, size_t arg_count);
void resp_arg(struct resp_out *out, struct base_bytes arg);
void resp_arg_text(struct resp_out *out, const char *text);
void resp_arg_number(struct resp_out *out, int64_t number);

struct resp_reply {
    char type;      /* '+', '-', ':', '$', '*'; in RESP3 also '_', and the arrays '%' and '>' */
    bool nil;       /* With '$' and '*'. */
    int64_t number; /* With ':'. With '*': the number of elements. */
    struct base_bytes bytes; /* With '+', '-' and '$'. With '*': all elements, encoded. */
};

enum resp_status { RESP_WHOLE = 1, RESP_MORE, RESP_BROKEN };

/* Reads the first reply in `bytes`, and returns its size. */
enum resp_status resp_read(struct base_bytes bytes, struct resp_reply *ret_reply, size_t *ret_size);
bool resp_begins(struct base_bytes bytes, const char *text);

#endif /* TORC_TESTS_SIM_RESP_H */
