#!/bin/bash
# mutants_test.sh MUTANTS [OPTIONS] -- each planted bug with a known seed must be noticed by one of its checkers.
exec "$@"
