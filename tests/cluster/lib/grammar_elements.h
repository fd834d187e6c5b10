/*
 * tests/cluster/lib/grammar_elements -- the words of commands on collections. They depend on the
 * theme of a lane, so that most of them name something that the lane's keys have.
 */
#ifndef TORC_TESTS_CLUSTER_LIB_GRAMMAR_ELEMENTS_H
#define TORC_TESTS_CLUSTER_LIB_GRAMMAR_ELEMENTS_H

#include "tests/cluster/lib/grammar.h"

/* Adds the words of a class of grammar_table.h. False: the class is not one of collections. */
bool grammar_elements_add(struct grammar_command *command, struct base_prng *prng, char class);

/* Returns a word of the command's series. It is valid until the next call. */
struct base_bytes grammar_series_word(const struct grammar_command *command, size_t i);

#endif /* TORC_TESTS_CLUSTER_LIB_GRAMMAR_ELEMENTS_H */
