/* Before main() runs, switches on the planted bug that TORC_MUTANT names in the environment. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/mutant.h"
#include "paxos/mutant.h"

/* A program that has only the bugs of consensus lacks this variable. */
#pragma weak torc_mutant

#define NAME(name, text) #name,
static const char *const consensus_names[] = {PAXOS_MUTANT_LIST(NAME) NULL};
static const char *const other_names[] = {TORC_MUTANT_LIST(NAME) NULL};

/* Returns 0 if the list lacks the name. */
static int number_of(const char *const *names, const char *name)
{
    for (int i = 0; names[i] != NULL; i++) {
        if (strcmp(names[i], name) == 0)
            return i + 1;
    }
    return 0;
}

__attribute__((constructor)) static void switch_on(void)
{
    const char *name = getenv("TORC_MUTANT");
    if (name == NULL)
        return;
    int consensus = number_of(consensus_names, name), other = number_of(other_names, name);
    if (consensus != 0) {
        paxos_mutant = (enum paxos_mutant)consensus;
    } else if (other != 0 && &torc_mutant != NULL) {
        torc_mutant = (enum torc_mutant)other;
    } else {
        fprintf(stderr, "TORC_MUTANT: this program has no planted bug '%s'\n", name);
        exit(2);
    }
}
