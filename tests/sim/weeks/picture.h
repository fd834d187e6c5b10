/*
 * tests/sim/weeks/picture -- draws docs/pictures/balancing.svg from runs of two scenarios.
 */
#ifndef TORC_TESTS_SIM_WEEKS_PICTURE_H
#define TORC_TESTS_SIM_WEEKS_PICTURE_H

/* Prints the SVG. */
void picture_print(void);

#endif /* TORC_TESTS_SIM_WEEKS_PICTURE_H */
