#!/usr/bin/python3
"""from_help.py PREFIX -- writes manual pages and shell completion for the programs in PREFIX/bin.

Their only source is what the programs print for --help, so they cannot go stale. A help text that this
script cannot read is an error.
"""

import os
import re
import subprocess
import sys
import time
from dataclasses import dataclass
from pathlib import Path

PROGRAMS = {
    "torc-shard": "run a node of a torc cluster",
    "torc-router": "serve Redis clients from a torc cluster",
    "torc-setup": "set up a machine for a torc cluster",
    "torc-admin": "inspect and change a torc cluster",
}
# One blank parts an option from the name of its value. At least two follow an option without a value.
OPTION = re.compile(r"  (?:(-\w), )?(--[\w-]+)(?: (\S+))? +(\S.*)", re.S)
PATH_VALUE = re.compile(r"FILE|DIR|PATH")


@dataclass
class Option:
    short: str | None
    name: str
    value: str | None
    text: str


@dataclass
class Command:
    words: str  # Such as "node add". Empty for the program itself.
    summary: str
    help: str
    options: list[Option]


def output_of(program: Path, *words: str) -> str:
    # With TORC_DEV the help would speak of ./dev.
    environment = {name: value for name, value in os.environ.items() if not name.startswith("TORC_")}
    return subprocess.check_output([str(program), *words], env=environment, text=True)


def entries_of(block: str) -> list[str]:
    """Splits a list. An entry begins with two blanks, and goes on in lines that have more."""
    return re.findall(r"^  \S.*(?:\n   +.*)*", block, re.M)


def block_under(heading: str, text: str) -> str:
    """Joins the lists under all headings that begin with this word."""
    return "".join(re.findall(rf"^{heading}.*:\n((?:  .*\n)+)", text, re.M))


def option_of(entry: str) -> Option:
    found = OPTION.fullmatch(entry)
    if found is None:
        sys.exit(f"from_help.py: this is not an option as --help prints them: {entry}")
    return Option(found.group(1), found.group(2), found.group(3), " ".join(found.group(4).split()))


def help_of(program: Path, words: str) -> str:
    """The --help of torc-admin itself lists only the common commands."""
    if program.name == "torc-admin" and not words:
        return output_of(program, "help", "--all")
    return output_of(program, *words.split(), "--help")


def commands_of(program: Path) -> list[Command]:
    """Returns the program itself, and then its commands."""
    text = help_of(program, "")
    listed = [("", PROGRAMS[program.name])]
    for entry in entries_of(block_under("Commands", text)):
        words, summary = re.split(r"  +", entry.strip(), maxsplit=1)
        listed.append((words, summary))
    # A server names its few commands only in its usage lines.
    usage = text.partition("\n\n")[0]
    if len(listed) == 1:
        listed += [(word, "") for word in re.findall(rf"{program.name} ([a-z]+) ", usage)]
    commands = []
    for words, summary in listed:
        text = help_of(program, words)
        options = [option_of(entry) for entry in entries_of(block_under("Options", text))]
        if not options and (words or len(listed) == 1):
            sys.exit(f"from_help.py: {program.name} {words} --help lists no options")
        if not any(option.name == "--help" for option in options):
            options += [Option("-h", "--help", None, "the commands"), Option("-V", "--version", None, "")]
        commands.append(Command(words, summary, text, options))
    return commands


# ---- Manual pages ----


def roff(text: str) -> str:
    """Escapes a text, so that commands in it can be copied from the page."""
    for plain, escaped in (("\\", r"\e"), ("-", r"\-"), ("'", r"\(aq"), ("`", r"\(ga"), ("~", r"\(ti")):
        text = text.replace(plain, escaped)
    return re.sub(r"^\.", r"\\&.", text, flags=re.M)


def verbatim(lines: str) -> list[str]:
    return [".PP", ".nf", roff(lines.rstrip("\n")), ".fi"]


def roff_of_help(text: str) -> list[str]:
    """Turns a help text, without its usage lines, into paragraphs, lists and examples."""
    page, heading = [], ""
    for block in re.findall(r"(?:^ .*\n)+|(?:^\S.*\n)+", text.partition("\n\n")[2], re.M):
        if not block.startswith(" "):
            heading = block
            page += [".PP", roff(block.rstrip("\n"))]
        elif heading.startswith("Options"):
            for option in map(option_of, entries_of(block)):
                names = ", ".join(rf"\fB{roff(name)}\fR" for name in (option.short, option.name) if name)
                page += [".TP", names + (rf" \fI{roff(option.value)}\fR" if option.value else ""), roff(option.text)]
        elif heading.startswith("Settings"):
            for entry in entries_of(block):
                name, *lines, values = (roff(line.strip()) for line in entry.splitlines())
                page += [".TP", rf"\fB{name}\fR", *lines, ".br", values]
        else:
            page += verbatim(block)
    return page


def usage_of(text: str) -> list[str]:
    return verbatim(re.sub(r"^(Usage: | {7})", "", text.partition("\n\n")[0], flags=re.M))


def manual_page(name: str, version: str, commands: list[Command]) -> str:
    date = time.strftime("%Y-%m-%d", time.gmtime(int(os.environ.get("SOURCE_DATE_EPOCH", time.time()))))
    page = [f'.TH {name.upper()} 1 {date} "torc {version}"', ".nh", ".ad l"]
    page += [".SH NAME", rf"{roff(name)} \- {commands[0].summary}"]
    page += [".SH SYNOPSIS", *usage_of(commands[0].help)[1:], ".SH DESCRIPTION", *roff_of_help(commands[0].help)[1:]]
    if commands[1:]:
        page.append(".SH COMMANDS")
    for command in commands[1:]:
        page += [f'.SS "{roff(command.words)}"', *usage_of(command.help)[1:], *roff_of_help(command.help)]
    others = ", ".join(rf"\fB{roff(other)}\fR(1)" for other in PROGRAMS if other != name)
    return "\n".join([*page, ".SH SEE ALSO", rf"{others}, \fBtorc\fR(3)", ""])


# ---- Completion ----


def next_words(commands: list[Command]) -> dict[str, dict[str, str]]:
    """Maps each beginning of a command, such as "" or "node", to the words that may follow, with their summaries."""
    following: dict[str, dict[str, str]] = {}
    for command in commands[1:]:
        first, _, second = command.words.partition(" ")
        following.setdefault("", {})[first] = "" if second else command.summary
        if second:
            following.setdefault(first, {})[second] = command.summary
    return following


def leading_skip(name: str, commands: list[Command]) -> list[str]:
    """Returns the lines that drop the options before a command of torc-admin from $typed."""
    if name != "torc-admin":
        return []
    flags = " | ".join(f"'{flag} '*" for option in commands[0].options if not option.value
                       for flag in (option.short, option.name) if flag)
    return [
        "while [[ $typed == -*' '* ]]; do",
        f"    case $typed in {flags}) ;; *) typed=${{typed#* }} typed=${{typed#= }} ;; esac",
        "    typed=${typed#* }",
        "done",
    ]


def bash_completion(name: str, commands: list[Command]) -> str:
    following, cases = next_words(commands), []
    for command in sorted(commands, key=lambda one: not one.words):  # The program itself matches all, so it is last.
        options = " ".join(option.name for option in command.options)
        values = [option for option in command.options if option.value]
        paths = " ".join(option.name for option in values if PATH_VALUE.search(option.value or ""))
        others = " ".join(option.name for option in values if not PATH_VALUE.search(option.value or ""))
        pattern = f"'{command.words} '*" if command.words else "*"
        cases.append(f"    {pattern}) options='{options}' paths='{paths}' others='{others}' ;;")
    nexts = [f"    '{begun}{' ' if begun else ''}') next='{' '.join(words)}' ;;" for begun, words in following.items()]
    skip = "".join(f"    {line}\n" for line in leading_skip(name, commands))
    function, newline = "_" + name.replace("-", "_"), "\n"
    return f"""# Completion of {name} for bash, made from its --help.
{function}() {{
    local word=${{COMP_WORDS[COMP_CWORD]}} before=${{COMP_WORDS[COMP_CWORD - 1]}}
    local typed='' next='' options paths others i
    for ((i = 1; i < COMP_CWORD; i++)); do typed+="${{COMP_WORDS[i]}} "; done
{skip}    case $typed in
{newline.join(cases)}
    esac
    case $typed in
{newline.join(nexts)}
    esac
    COMPREPLY=()
    if [[ " $others " == *" $before "* ]]; then
        return
    elif [[ " $paths " == *" $before "* || ($word != -* && -z $next) ]]; then
        compopt -o default 2>/dev/null
    elif [[ $word == -* ]]; then
        mapfile -t COMPREPLY < <(compgen -W "$options" -- "$word")
    else
        mapfile -t COMPREPLY < <(compgen -W "$next" -- "$word")
    fi
}}
complete -F {function} {name}
"""


def zsh_quoted(text: str) -> str:
    return "'" + text.replace("'", "'\\''") + "'"


def zsh_option(option: Option) -> str:
    text, value = (re.sub(r"([][:\\])", r"\\\1", part or "") for part in (option.text, option.value))
    action = "_files" if PATH_VALUE.search(value) else " "
    # The help does not say which options may be repeated, so "*" offers each again.
    return zsh_quoted(f"*{option.name}[{text}]" + (f":{value}:{action}" if value else ""))


def zsh_completion(name: str, commands: list[Command]) -> str:
    lines = [f"#compdef {name}", f"# Completion of {name} for zsh, made from its --help.", "local -a next"]
    lines += ['local typed="${(j: :)words[2,CURRENT-1]}"', "[[ $PREFIX == -* ]] || case $typed in"]
    for begun, words in next_words(commands).items():
        described = " ".join(zsh_quoted(f"{word}:{text}" if text else word) for word, text in words.items())
        lines.append(f"'{begun}') next=({described}); _describe command next; return ;;")
    lines += ["esac", 'case "$typed " in']
    for command in sorted(commands, key=lambda one: not one.words):
        pattern = f"'{command.words} '*" if command.words else "*"
        lines.append(f"{pattern}) _arguments {' '.join(map(zsh_option, command.options))} '*:file:_files' ;;")
    return "\n".join([*lines, "esac", ""])


def main(prefix: Path) -> None:
    for name in PROGRAMS:
        program = prefix / "bin" / name
        commands, version = commands_of(program), output_of(program, "--version").split()[1]
        for path, text in (
            (f"man/man1/{name}.1", manual_page(name, version, commands)),
            (f"bash-completion/completions/{name}", bash_completion(name, commands)),
            (f"zsh/site-functions/_{name}", zsh_completion(name, commands)),
        ):
            target = prefix / "share" / path
            target.parent.mkdir(parents=True, exist_ok=True)
            target.write_text(text, encoding="utf-8")


if __name__ == "__main__":
    if len(sys.argv) != 2 or sys.argv[1].startswith("-"):
        print(__doc__, file=sys.stderr)
        sys.exit(2)
    main(Path(sys.argv[1]))
