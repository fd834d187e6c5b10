#!/bin/sh
# complete.sh COMMANDS ROWS -- fails unless a row of ROWS begins with each command of COMMANDS.
set -eu
awk -F'"' '
    NR == FNR && /^ROW\("/ { split(tolower($2), w, /[ ;]/); has[w[1]]; has[w[1] "|" w[2]] }
    NR != FNR && /^COMMAND\("/ && !($2 in has) { print FILENAME ": " $2 " needs a row in " rows >"/dev/stderr"; failed = 1 }
    END { exit failed }' rows="$2" "$2" "$1"
echo "/* Each command has a row. */"
