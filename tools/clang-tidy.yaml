# The quick checks of clang-tidy, which tools/tidy.py runs on new C. These checks are off, with the reason:
#
# bugprone-assignment-in-if-condition: a chain of steps that ends at the first failure keeps its status so.
# bugprone-branch-clone: tables that are written as a switch have a line for each case.
# bugprone-casting-through-void: that is how C says that the alignment is known.
# bugprone-easily-swappable-parameters: finds half of all functions; call sites label such arguments.
# bugprone-implicit-widening-of-multiplication-result: 155 findings, all products of small bounds;
#   -Wconversion is on, and sizes from outside are checked before they are multiplied.
# bugprone-inc-dec-in-conditions: && and || order their operands.
# bugprone-invalid-enum-default-initialization: takes every struct that begins as {0} for a mistake.
# bugprone-misplaced-widening-cast: takes the casts for printf, from uint64_t to the type of %llu, for a mistake.
# bugprone-multi-level-implicit-pointer-conversion: finds each array of pointers that is passed as void *.
# bugprone-not-null-terminated-result: bytes with a size beside them are not strings.
# bugprone-reserved-identifier: tests stand in for functions of the C library.
# bugprone-signal-handler: the handlers of tests print and end; programs use libuv's.
# bugprone-sizeof-expression: takes an array of pointers for a mistake.
# bugprone-suspicious-include: tests include a source file to leave out one check of it.
# bugprone-suspicious-missing-comma: help texts are literals over several lines.
# bugprone-suspicious-realloc-usage: a failed allocation ends the process.
# misc-include-cleaner: wants each file to repeat the includes of its own header.
# misc-no-recursion: parsers of nested data recurse, to a bounded depth.
# misc-use-internal-linkage: does not see that a library calls the function.
# performance-no-int-to-ptr: casts a const away where an interface in C lacks it.
Checks: >
  -*,
  bugprone-*,
  -bugprone-assignment-in-if-condition,
  -bugprone-branch-clone,
  -bugprone-casting-through-void,
  -bugprone-easily-swappable-parameters,
  -bugprone-implicit-widening-of-multiplication-result,
  -bugprone-inc-dec-in-conditions,
  -bugprone-invalid-enum-default-initialization,
  -bugprone-misplaced-widening-cast,
  -bugprone-multi-level-implicit-pointer-conversion,
  -bugprone-not-null-terminated-result,
  -bugprone-reserved-identifier,
  -bugprone-signal-handler,
  -bugprone-sizeof-expression,
  -bugprone-suspicious-include,
  -bugprone-suspicious-missing-comma,
  -bugprone-suspicious-realloc-usage,
  misc-*,
  -misc-include-cleaner,
  -misc-no-recursion,
  -misc-use-internal-linkage,
  performance-*,
  -performance-no-int-to-ptr,
  readability-const-return-type,
  readability-duplicate-include,
  readability-misleading-indentation,
  readability-misplaced-array-index,
  readability-redundant-control-flow,
  readability-simplify-boolean-expr
WarningsAsErrors: '*'
# tools/tidy.py names the headers and their lines.
HeaderFilterRegex: '.*'
CheckOptions:
  - key: bugprone-assert-side-effect.AssertMacros
    value: TORC_ASSERT
