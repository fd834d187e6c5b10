/*
 * tests/sim/planted/wrap -- puts a function of the tests between a function of the product and its callers.
 *
 * After WRAP(f), the linker sends calls of f to wrapped_f, and real_f is the product's function. BUILD
 * must name f too. Calls from the file that defines f are not wrapped.
 */
#ifndef TORC_TESTS_SIM_PLANTED_WRAP_H
#define TORC_TESTS_SIM_PLANTED_WRAP_H

#define WRAP(function)                                                                             \
    typeof(function) wrapped_##function __asm__("__wrap_" #function);                              \
    typeof(function) real_##function __asm__("__real_" #function)

#endif /* TORC_TESTS_SIM_PLANTED_WRAP_H */
