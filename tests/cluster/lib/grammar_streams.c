/* Commands and options for streams that came after Redis 7.0. */
#include "tests/cluster/lib/grammar_table.h"
#include "tests/cluster/lib/known.h"

static const struct grammar grammars[] = {};

static const struct known knowns[] = {};

const struct grammar_part grammar_streams = {grammars, sizeof(grammars) / sizeof(grammars[0])};
const struct known_part known_streams = {knowns, sizeof(knowns) / sizeof(knowns[0])};
