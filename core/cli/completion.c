/* The verb completion: prints the script by which a shell completes this command, from the tables of verbs
 * and options. What a script offers is decided here; it never runs the command, nor asks a store. */
#include "cli/cli.h"

#include <string.h>

static bool runs_command(const cli_verb *verb)
{
    return strncmp(verb->operands, "COMMAND", 7) == 0;
}

/* "a|b" lists what can be meant; anything else describes it. */
static void print_choices(const char *argument)
{
    if (argument && strchr(argument, '|')) {
        for (; *argument; argument++) {
            putchar(*argument == '|' ? ' ' : *argument);
        }
    }
}

static bool is_file(const cli_option *option)
{
    return option->argument && strcmp(option->argument, "FILE") == 0;
}

/* "=false" is part of the option's own word. */
static bool takes_word(const cli_option *option)
{
    return option->argument && option->argument[0] != '=';
}

/* Within single quotes of any of the shells; a backslash goes before what is `special` there. */
static void print_quoted(const char *text, const char *special)
{
    for (; *text; text++) {
        if (*text == '\'') {
            fputs("'\\''", stdout);
            continue;
        }
        if (strchr(special, *text)) {
            putchar('\\');
        }
        putchar(*text);
    }
}

/* The options of a verb as they are typed: those that take a word, or the others. */
static void print_names(const cli_verb *verb, bool with_word)
{
    cli_entry entry;
    for (size_t i = 0; cli_entry_at(i, &entry); i++) {
        const cli_option *option = &entry.option;
        if (!(option->verbs & verb->bit) || takes_word(option) != with_word) {
            continue;
        }
        printf(" --%s%s", option->name, option->argument && !with_word ? option->argument : "");
        if (option->letter) {
            printf(" -%c", option->letter);
        }
    }
}

/* ---- bash ------------------------------------------------------------------------------------ */

/* Bash makes words of their own of "--wait", "=" and "5". macOS has bash 3.2, which lacks mapfile
 * and compopt. */
static const char bash_begins[] =
    "# Completes interrex in bash; printed by `interrex completion bash`.\n"
    "_interrex_offer() {\n"
    "    local found line\n"
    "    found=$(compgen \"$@\") || return 0\n"
    "    while IFS= read -r line; do\n"
    "        COMPREPLY+=(\"$line\")\n"
    "    done <<<\"$found\"\n"
    "}\n"
    "_interrex_files() {\n"
    "    compopt -o default 2>/dev/null || _interrex_offer -f -- \"$1\"\n"
    "}\n"
    "_interrex() {\n"
    "    local word=${COMP_WORDS[COMP_CWORD]} words= valued= switches= operands= option= at=2\n"
    "    COMPREPLY=()\n"
    "    case $COMP_CWORD/${COMP_WORDS[1]} in\n";

static const char bash_ends[] = "    esac\n"
                                "    while [ $at -lt $COMP_CWORD ]; do\n"
                                "        option=${COMP_WORDS[at]}\n"
                                "        [[ $option == -* ]] || break\n"
                                "        at=$((at + 1))\n"
                                "        [ \"$option\" != -- ] || break\n"
                                "        if [ \"${COMP_WORDS[at]}\" = = ]; then\n"
                                "            at=$((at + 2))\n"
                                "        elif [[ \"$valued \" == *\" $option \"* ]]; then\n"
                                "            at=$((at + 1))\n"
                                "        fi\n"
                                "    done\n"
                                "    if [ $COMP_CWORD = 1 ]; then\n"
                                "        words=$operands\n"
                                "    elif [ $at -gt $COMP_CWORD ]; then\n"
                                "        word=${word#=}\n"
                                "        case $option in\n";

static const char bash_last[] =
    "        esac\n"
    "    elif [ $at = $COMP_CWORD ] && [ \"$option\" != -- ] && [[ $word == -* ]]; then\n"
    "        words=\"$valued $switches\"\n"
    "    elif [ \"$operands\" != COMMAND ]; then\n"
    "        words=$operands\n"
    "    elif declare -F _command_offset >/dev/null; then\n"
    "        _command_offset $at\n"
    "        return\n"
    "    elif [ $at = $COMP_CWORD ]; then\n"
    "        _interrex_offer -c -- \"$word\"\n"
    "        return\n"
    "    else\n"
    "        _interrex_files \"$word\"\n"
    "    fi\n"
    "    _interrex_offer -W \"$words\" -- \"$word\"\n"
    "}\n"
    "complete -F _interrex interrex\n";

static void print_bash(void)
{
    fputs(bash_begins, stdout);
    fputs("    1/*) operands='--help --version", stdout);
    for (const cli_verb *verb = cli_verbs; verb->name; verb++) {
        printf(" %s", verb->name);
    }
    fputs("' ;;\n", stdout);
    for (const cli_verb *verb = cli_verbs; verb->name; verb++) {
        printf("    */%s)\n        valued='", verb->name);
        print_names(verb, true);
        fputs("'\n        switches='", stdout);
        print_names(verb, false);
        fputs("'\n        operands='", stdout);
        fputs(runs_command(verb) ? "COMMAND" : "", stdout);
        print_choices(verb->operands);
        fputs("'\n        ;;\n", stdout);
    }
    fputs(bash_ends, stdout);
    cli_entry entry;
    for (size_t i = 0; cli_entry_at(i, &entry); i++) {
        const char *argument = entry.option.argument;
        if (!entry.option.verbs) {
            continue;
        }
        if (is_file(&entry.option)) {
            printf("        --%s) _interrex_files \"$word\" ;;\n", entry.option.name);
        } else if (argument && strchr(argument, '|')) {
            printf("        --%s) words='", entry.option.name);
            print_choices(argument);
            fputs("' ;;\n", stdout);
        }
    }
    fputs(bash_last, stdout);
}

/* ---- zsh ------------------------------------------------------------------------------------- */

static const char zsh_begins[] =
    "#compdef interrex\n"
    "# Completes interrex in zsh; printed by `interrex completion zsh`.\n"
    "_interrex() {\n"
    "    local curcontext=$curcontext state line\n"
    "    local -a verbs\n"
    "    typeset -A opt_args\n"
    "    _arguments -C '(- *)'{-h,--help}'[show the commands]' \\\n"
    "        '(- *)--version[show the version]' '1: :->command' "
    "'*:: :->rest' && return\n"
    "    if [[ $state = command ]]; then\n"
    "        verbs=(\n";

/* The file is a function that is loaded, or a script that is sourced. */
static const char zsh_ends[] = "    esac\n"
                               "}\n"
                               "if [[ $funcstack[1] = _interrex ]]; then\n"
                               "    _interrex \"$@\"\n"
                               "else\n"
                               "    compdef _interrex interrex\n"
                               "fi\n";

static void print_zsh_option(const cli_verb *verb, const cli_option *option)
{
    const char *argument = option->argument;
    const char *joint = !argument ? "" : takes_word(option) ? "=" : "=-";
    fputs(" \\\n            ", stdout);
    if (option->letter) {
        printf("'(-%c --%s)'{-%c%s,--%s%s}'[", option->letter, option->name, option->letter,
               argument ? "+" : "", option->name, joint);
    } else {
        printf("'%s--%s%s[", cli_repeats(option->name, verb) ? "*" : "", option->name, joint);
    }
    print_quoted(option->help, "[]:\\");
    putchar(']');
    if (argument && !takes_word(option)) {
        printf("::value:(%s)", argument + 1);
    } else if (is_file(option)) {
        fputs(":FILE:_files", stdout);
    } else if (argument && strchr(argument, '|')) {
        fputs(":value:(", stdout);
        print_choices(argument);
        putchar(')');
    } else if (argument) {
        printf(":%s: ", argument);
    }
    putchar('\'');
}

static void print_zsh(void)
{
    fputs(zsh_begins, stdout);
    for (const cli_verb *verb = cli_verbs; verb->name; verb++) {
        printf("            '%s:", verb->name);
        print_quoted(verb->help, ":\\");
        fputs("'\n", stdout);
    }
    fputs("        )\n        _describe -t commands command verbs\n        return\n    fi\n"
          "    case $words[1] in\n",
          stdout);
    for (const cli_verb *verb = cli_verbs; verb->name; verb++) {
        printf("    %s)\n        _arguments -s -S", verb->name);
        cli_entry entry;
        for (size_t i = 0; cli_entry_at(i, &entry); i++) {
            if (entry.option.verbs & verb->bit) {
                print_zsh_option(verb, &entry.option);
            }
        }
        if (runs_command(verb)) {
            fputs(" \\\n            '(-)1:command: _command_names -e' '*::argument: _normal'",
                  stdout);
        } else if (strchr(verb->operands, '|')) {
            fputs(" \\\n            '1:operand:(", stdout);
            print_choices(verb->operands);
            fputs(")'", stdout);
        } else if (*verb->operands) {
            printf(" \\\n            '1:%s: '", verb->operands);
        }
        fputs("\n        ;;\n", stdout);
    }
    fputs(zsh_ends, stdout);
}

/* ---- fish ------------------------------------------------------------------------------------ */

static const char fish_begins[] =
    "# Completes interrex in fish; printed by `interrex completion fish`.\n"
    "function __interrex_is\n"
    "    set -l words (commandline -opc)\n"
    "    test \"$words[2]\" = \"$argv[1]\"\n"
    "end\n"
    "complete -c interrex -f\n"
    "complete -c interrex -n '__interrex_is \"\"' -s h -l help -d 'show the commands'\n"
    "complete -c interrex -n '__interrex_is \"\"' -l version -d 'show the version'\n";

static void print_fish_option(const cli_verb *verb, const cli_option *option)
{
    printf("complete -c interrex -n '__interrex_is %s' -l %s", verb->name, option->name);
    if (option->letter) {
        printf(" -s %c", option->letter);
    }
    if (is_file(option)) {
        fputs(" -rF", stdout);
    } else if (takes_word(option)) {
        fputs(" -x -a '", stdout);
        print_choices(option->argument);
        putchar('\'');
    } else if (option->argument) {
        printf(" -a %s", option->argument + 1);
    }
    fputs(" -d '", stdout);
    print_quoted(option->help, "\\");
    fputs("'\n", stdout);
}

static void print_fish(void)
{
    fputs(fish_begins, stdout);
    for (const cli_verb *verb = cli_verbs; verb->name; verb++) {
        printf("complete -c interrex -n '__interrex_is \"\"' -a %s -d '", verb->name);
        print_quoted(verb->help, "\\");
        fputs("'\n", stdout);
        cli_entry entry;
        for (size_t i = 0; cli_entry_at(i, &entry); i++) {
            if (entry.option.verbs & verb->bit) {
                print_fish_option(verb, &entry.option);
            }
        }
        if (*verb->operands) {
            printf("complete -c interrex -n '__interrex_is %s' -a '", verb->name);
            if (runs_command(verb)) {
                fputs("(__fish_complete_subcommand --fcs-skip=2", stdout);
                print_names(verb, true);
                putchar(')');
            }
            print_choices(verb->operands);
            fputs("'\n", stdout);
        }
    }
}

int cli_completion(cli_arguments *arguments)
{
    static const struct {
        const char *name;
        void (*print)(void);
    } shells[] = {{"bash", print_bash}, {"zsh", print_zsh}, {"fish", print_fish}};
    const char *asked = arguments->rest[0];
    for (size_t i = 0; i < sizeof shells / sizeof shells[0]; i++) {
        if (strcmp(asked, shells[i].name) == 0) {
            shells[i].print();
            return CLI_DONE;
        }
    }
    cli_say("no completion for %s: the supported shells are bash, zsh and fish", asked);
    return CLI_USAGE;
}
