"""Without this file, Python would prefer any installed package that is also called `tests`."""
