#include "lib/base/mutant.h"

#ifdef TORC_MUTANTS
enum torc_mutant torc_mutant = TORC_MUTANT_NONE;
#endif
