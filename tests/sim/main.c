/* sim -- runs seeds and reports what broke. docs/change/simulator.md explains it. */
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "tests/sim/batch.h"
#include "tests/sim/known.h"
#include "tests/sim/shrink.h"

static int run(const struct sim_arguments *arguments)
{
    if (arguments->sum != NULL)
        return sim_batch_sum(arguments->sum);
    if (arguments->replay != NULL)
        return sim_batch_replay(arguments);
    if (arguments->shrink)
        return sim_shrink_main(arguments);
    return sim_batch_main(arguments);
}

int main(int argc, char **argv)
{
    struct sim_arguments arguments = sim_arguments_read(argc, argv);
    sim_known_load(arguments.known);
    int status = run(&arguments);
    if (fflush(stdout) == 0 && ferror(stdout) == 0)
        return status;
    fprintf(stderr, "sim: the results can not be written: %s\n", strerror(errno));
    return status == 0 ? 1 : status;
}
