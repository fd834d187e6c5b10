"""Compiler options shared by all pure cores."""

# Cores are ISO C: -std=c23 keeps POSIX (clocks, sockets, files, threads) out of reach at compile time.
TORC_CORE_COPTS = ["-std=c23", "-U_GNU_SOURCE", "-pedantic-errors"]
