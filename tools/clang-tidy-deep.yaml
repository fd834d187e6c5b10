# The static analyzer of clang, which ./dev check runs on new C. It takes seconds a file.
#
# security.insecureAPI.DeprecatedOrUnsafeBufferHandling: wants the optional functions of C's Annex K,
#   which glibc does not have; tools/check.py refuses the unsafe ones.
# optin.portability.UnixAPI: wants no allocation of 0 bytes, for which glibc returns a pointer that can be freed.
# optin.performance.Padding: the order of fields is for the reader, but where a comment says otherwise.
Checks: >
  -*,
  clang-analyzer-*,
  -clang-analyzer-security.insecureAPI.DeprecatedOrUnsafeBufferHandling,
  -clang-analyzer-optin.portability.UnixAPI,
  -clang-analyzer-optin.performance.Padding
WarningsAsErrors: '*'
