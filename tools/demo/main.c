/* Goes through the steps of a run, and reads the keys between them. */
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <termios.h>
#include <unistd.h>

#include "tools/demo/demo.h"

enum { KEY_INTERRUPT = 3, KEY_END_OF_FILE = 4 };

/* Reads one key without an echo. Ctrl-C arrives as a key, so no signal can leave the terminal in
 * this mode. */
static char read_key(const char *prompt, const char *keys)
{
    struct termios before, raw;
    char key = 'q';
    if (tcgetattr(STDIN_FILENO, &before) != 0)
        return 'c';
    raw = before;
    raw.c_lflag &= ~(tcflag_t)(ICANON | ECHO | ISIG);
    raw.c_cc[VMIN] = 1;
    raw.c_cc[VTIME] = 0;
    tcsetattr(STDIN_FILENO, TCSANOW, &raw);
    fputs(prompt, stdout);
    fflush(stdout);
    do {
        if (read(STDIN_FILENO, &key, 1) != 1 || key == KEY_INTERRUPT || key == KEY_END_OF_FILE)
            key = 'q';
    } while (key == '\0' || strchr(keys, key) == NULL);
    tcsetattr(STDIN_FILENO, TCSANOW, &before);
    printf("\r%*s\r", (int)strlen(prompt), "");
    return key;
}

static char ask(const struct lockstep_plan *plan)
{
    if (plan->fault != LOCKSTEP_NO_FAULT)
        return read_key("[Enter: next   c: to the end   q: quit]", "\n cq");
    if (plan->commit == LOCKSTEP_ONE_SHARD)
        return read_key("[Enter: next   k: kill the leader   c: to the end   q: quit]", "\n kcq");
    return read_key("[Enter: next   k: kill the leader   p: partition   c: to the end   q: quit]",
                    "\n kpcq");
}

/* Finds the step of --partition, and refuses a step that the run does not have. */
static void place_fault(struct lockstep_plan *plan)
{
    struct lockstep_plan plain = *plan;
    struct lockstep_run run;
    plain.fault = LOCKSTEP_NO_FAULT;
    lockstep_run(&plain, &run);
    uint32_t step_count = run.step_count;
    if (plan->at == 0)
        plan->at = lockstep_find(&run, LOCKSTEP_TELLS, "VOTE")->step + 1;
    lockstep_run_fini(&run);
    if (plan->at > step_count)
        demo_refuse("there is no step %u: this run has the steps 1 to %u", plan->at, step_count);
}

/* A fault replaces the run by one that has the same steps up to here. */
static void play(struct demo *demo, struct lockstep_run *run)
{
    struct lockstep_plan *plan = &demo->plan;
    demo_print_head(demo);
    for (uint32_t step = 1; step <= run->step_count; step++) {
        demo_print_step(demo, run, step);
        if (plan->fault == LOCKSTEP_NO_FAULT)
            demo_print_if_killed(demo, step);
        int key = demo->pauses ? ask(plan) : 'c';
        if (key == 'q')
            return;
        demo->pauses = key != 'c';
        if (key == 'k' || key == 'p') {
            plan->fault = key == 'k' ? LOCKSTEP_KILL : LOCKSTEP_PARTITION;
            plan->at = step;
            lockstep_run_fini(run);
            lockstep_run(plan, run);
        }
    }
    demo_print_end(demo, run);
}

int main(int argc, char **argv)
{
    struct demo demo = demo_read_arguments(argc, argv);
    struct lockstep_run run;
    if (demo.plan.fault != LOCKSTEP_NO_FAULT)
        place_fault(&demo.plan);
    lockstep_run(&demo.plan, &run);
    play(&demo, &run);
    lockstep_run_fini(&run);
    if (fflush(stdout) == 0 && ferror(stdout) == 0)
        return 0;
    fprintf(stderr, "demo: the output cannot be written: %s\n", strerror(errno));
    return 1;
}
