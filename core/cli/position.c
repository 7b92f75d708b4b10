/* Positions as people type and read them. A feed's generator gets back what was typed, so the type of a
 * stored position must never change here. */
#include "cli/position.h"

#include "base/utf8.h"
#include "cli/cli.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

static irx__position by_spelling(const char *typed, size_t length)
{
    if (length >= 2 && typed[0] == '"' && typed[length - 1] == '"') {
        return (irx__position){IRX__POSITION_TEXT, 0, typed + 1, length - 2};
    }
    if (typed[length - 1] == 'n' && irx__position_is_integer(typed, length - 1)) {
        return (irx__position){IRX__POSITION_BIGINT, 0, typed, length - 1};
    }
    if (!irx__position_is_integer(typed, length)) {
        return (irx__position){IRX__POSITION_TEXT, 0, typed, length};
    }
    const int64_t number = strtoll(typed, NULL, 10); /* saturates */
    const bool is_safe = number >= -IRX__POSITION_NUMBER_MAX && number <= IRX__POSITION_NUMBER_MAX;
    return (irx__position){is_safe ? IRX__POSITION_NUMBER : IRX__POSITION_BIGINT, number, typed,
                           length};
}

bool cli_read_position(const char *typed, irx__position_kind kind, bool allows_text,
                       irx__position *position)
{
    const size_t length = strlen(typed);
    if (length == 0 || !irx__is_printable(typed, length)) {
        cli_say("--seek needs a position in printable UTF-8; to delete the position, use --reset");
        return false;
    }
    *position = by_spelling(typed, length);
    /* Digits in quotes mean the same whether or not a position is stored, so errors can print them. */
    const bool has_quoted_digits =
        position->text != typed && irx__position_is_integer(position->text, position->length);
    if (kind == IRX__POSITION_TEXT && !has_quoted_digits) {
        *position = (irx__position){kind, 0, typed, length};
    }
    if (kind == IRX__POSITION_BIGINT && position->kind == IRX__POSITION_NUMBER) {
        position->kind = kind;
    }
    if (kind != IRX__POSITION_NONE && position->kind != kind &&
        !(allows_text && position->kind == IRX__POSITION_TEXT)) {
        cli_say("--seek is \"%s\": the positions of this feed are integers%s, such as 1200",
                cli_masked(typed), kind == IRX__POSITION_NUMBER ? " below 2^53" : "");
        return false;
    }
    return true;
}

void cli_print_position(const irx__position *position)
{
    if (position->kind == IRX__POSITION_NONE) {
        fputc('-', stdout);
    } else if (position->kind == IRX__POSITION_NUMBER) {
        cli_print(stdout, "%" PRId64, position->number);
    } else {
        cli_print_foreign(position->text, position->length, false);
    }
}
