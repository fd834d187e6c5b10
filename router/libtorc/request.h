/*
 * router/libtorc/request -- builds requests. Each operation is encoded when it is appended, so a
 * call only copies bytes.
 */
#ifndef TORC_ROUTER_LIBTORC_REQUEST_H
#define TORC_ROUTER_LIBTORC_REQUEST_H

#include "lib/base/status.h"
#include "lib/base/builder.h"
#include "router/torc.h"
#include "lib/wire/op.h"

enum { LIBTORC_REQUEST_SIZE_MAX = 32 << 20 };

/* Programs do not see the fields. */
struct torc_request {
    struct base_builder ops;
    uint16_t op_count;
    bool writes;
    bool has_whole_keys;    /* Its keys name their databases (lib/base/key.h). */
    enum torc_status error; /* The error of the first operation that could not be appended. */
};

/* Copies a struct of the program, which may have been compiled with another version of torc.h.
 * Members that its version lacks become zero, and members that this version lacks are ignored.
 * False: from_size is too small. */
bool libtorc_struct_read(const void *from, size_t from_size, void *to, size_t to_size);

#endif /* TORC_ROUTER_LIBTORC_REQUEST_H */
