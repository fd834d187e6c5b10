/*
 * admin/main/main_int -- joins the table of commands (commands.c), the help about them (help.c), and the code that
 * runs a command line (main.c). Here `argv` begins behind the program's name.
 */
#ifndef TORC_ADMIN_MAIN_MAIN_INT_H
#define TORC_ADMIN_MAIN_MAIN_INT_H

#include <stddef.h>

struct admin_main_topic {
    const char *name; /* No command may have this name, since `help NAME` prefers the command. */
    const char *task;
};

struct admin_main_command {
    const struct admin_main_topic *topic;
    const char *words; /* "ring show" */
    const char *summary;
    int (*run)(int argc, char **argv); /* NULL: `dev admin`, which is a part of main.c. */
    bool finds_cluster;                /* Takes --nodes or --dir, so `dev admin` can run it. */
    unsigned traits; /* enum admin_trait: the harm that it can do, and how the frame guards it. */
};

/* The commands of a topic are adjacent. */
extern const struct admin_main_command admin_main_commands[];
extern const size_t admin_main_command_count;

/* Returns the command with which the arguments begin, or NULL. */
const struct admin_main_command *admin_main_find(int argc, char **argv, int *ret_word_count);

/* Answers arguments that name no command: prints help, the version or an error. Returns the exit status. */
int admin_main_help(int argc, char **argv);

#endif /* TORC_ADMIN_MAIN_MAIN_INT_H */
