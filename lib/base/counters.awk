# Prints a header with a list of counters (lib/base/counters.h): one row for each statement
# BASE_COUNTER(tag, ...); in the C files. The caller sets the variable `tag`.
BEGIN {
    printf "/* Made by lib/base/counters.awk. */\n#define %s_FROM_FILES(X)", toupper(tag)
}
/^[ \t]*BASE_COUNTER\(/ {
    inside = 1
    statement = ""
}
inside {
    statement = statement $0 " "
}
inside && sub(/"\);[ \t]*(\/\*.*)?$/, "\")", statement) {
    inside = 0
    if (sub("^[ \t]*BASE_COUNTER\\([ \t]*" tag ",[ \t]*", "X(", statement))
        printf " \\\n    %s", statement
}
END {
    printf "\n"
}
