/*
 * tests/unit/lib/collection/lines -- commands on collections and their replies as short texts.
 *
 * Blanks separate the words of a line. "x*300" in a word stands for 300 times x. "1..3:f#,v" stands for
 * the words f1 v f2 v f3 v. The first word is a name of commands.def, such as XGROUP_CREATE.
 */
#ifndef TORC_TESTS_UNIT_LIB_COLLECTION_LINES_H
#define TORC_TESTS_UNIT_LIB_COLLECTION_LINES_H

#include "lib/base/prng.h"
#include "lib/collection/commands/command.h"
#include "lib/wire/op.h"

enum { LINE_WORDS_MAX = 8192, LINE_SIZE_MAX = 256 };

struct line {
    enum collection_command_id id;
    struct base_bytes *args;
    size_t count;
};

/* The results of these functions are valid until the next call of the same function. */

struct line line_read(const char *text);

/* The CALL that a router makes of a BOUNDED command or a RANGE. It calls line_read. */
struct wire_op line_call(const char *text);

/* Returns a reply as text: each part is its kind and its number or text, but a BULK is only its text. */
const char *line_of_reply(struct base_bytes reply);

/* Returns any command on the keys of line_filling. Its members and positions are below about `size`.
 * `type` is one of "hlszx", or 0 for all. */
const char *line_random(struct base_prng *prng, char type, unsigned size);

/* Returns command `i` of those that fill the hash a, the lists b and c, the sets d and e, the sorted sets f
 * and g, and the stream h. NULL: there are no more. */
const char *line_filling(size_t i, unsigned size);

#endif /* TORC_TESTS_UNIT_LIB_COLLECTION_LINES_H */
