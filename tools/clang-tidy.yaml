# The quick checks of clang-tidy, which tools/tidy.py runs on new C. These checks are off, with the reason:
#
# bugprone-branch-clone: tables that are written as a switch have a line for each case.
# bugprone-easily-swappable-parameters: finds half of all functions; call sites label such arguments.
# bugprone-implicit-widening-of-multiplication-result: 155 findings, all products of small bounds;
#   -Wconversion is on, and sizes from outside are checked before they are multiplied.
# bugprone-misplaced-widening-cast: takes the casts for printf, from uint64_t to the type of %llu, for a mistake.
# bugprone-not-null-terminated-result: bytes with a size beside them are not strings.
# bugprone-reserved-identifier: tests stand in for functions of the C library.
# bugprone-signal-handler: the handlers of tests print and end; programs use libuv's.
# bugprone-sizeof-expression: takes an array of pointers for a mistake.
# bugprone-suspicious-include: tests include a source file to leave out one check of it.
# bugprone-suspicious-missing-comma: help texts are literals over several lines.
# misc-no-recursion: parsers of nested data recurse, to a bounded depth.
# performance-no-int-to-ptr: casts a const away where an interface in C lacks it.
Checks: >
  -*,
  bugprone-*,
  -bugprone-branch-clone,
  -bugprone-easily-swappable-parameters,
  -bugprone-implicit-widening-of-multiplication-result,
  -bugprone-misplaced-widening-cast,
  -bugprone-not-null-terminated-result,
  -bugprone-reserved-identifier,
  -bugprone-signal-handler,
  -bugprone-sizeof-expression,
  -bugprone-suspicious-include,
  -bugprone-suspicious-missing-comma,
  misc-*,
  -misc-no-recursion,
  performance-*,
  -performance-no-int-to-ptr,
  readability-const-return-type,
  readability-duplicate-include,
  readability-misleading-indentation,
  readability-misplaced-array-index,
  readability-redundant-control-flow,
  readability-simplify-boolean-expr
WarningsAsErrors: '*'
# Report only headers of this tree.
HeaderFilterRegex: '(^|/execroot/torc/)\./'
CheckOptions:
  - key: bugprone-assert-side-effect.AssertMacros
    value: TORC_ASSERT
