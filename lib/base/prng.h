/*
 * lib/base/prng -- the only pseudo-random generator in torc: xoshiro256** (Blackman and Vigna 2018),
 * seeded by splitmix64. It uses integers only.
 */
#ifndef TORC_LIB_BASE_PRNG_H
#define TORC_LIB_BASE_PRNG_H

#include <stdint.h>

struct base_prng {
    uint64_t state[4]; /* Invariant: not all zero. */
};

struct base_prng base_prng_seeded(uint64_t seed);
uint64_t base_prng_next(struct base_prng *prng);
/* A uniform number in [min, max], both included. Any range with min <= max works; the function
 * asserts that. */
uint64_t base_prng_range(struct base_prng *prng, uint64_t min, uint64_t max);
/* True with probability numerator/denominator. Asserts numerator <= denominator and denominator >
 * 0. */
bool base_prng_chance(struct base_prng *prng, uint64_t numerator, uint64_t denominator);

#endif /* TORC_LIB_BASE_PRNG_H */
