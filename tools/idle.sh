#!/bin/sh
# idle.sh COMMAND... -- runs the command only in time that others leave idle. Linux may share the processors among
# sessions first, so the whole session gets a low priority too. The caller therefore needs a session of its own.
{ echo 19 >/proc/self/autogroup; } 2>/dev/null
exec nice -n 19 "$@"
