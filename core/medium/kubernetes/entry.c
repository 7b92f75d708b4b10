/* Reads the fields of a kubeconfig, and refuses a value of the wrong type as kubectl does. It must
 * never take such a value for an absent one, nor quote it. */
#include "medium/kubernetes/entry.h"

#include "base/digits.h"
#include "base/error.h"
#include "os/path.h"

#include <stdarg.h>
#include <stdio.h>

void irx__kube_entry_refuse(irx__kube_entry of, const char *format, ...)
{
    char cause[IRX_ERROR_TEXT_MAX];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(cause, sizeof cause, format, arguments);
    va_end(arguments);
    if (!of.error->code) {
        irx__error_set(of.error, IRX_ECONFIG, "kubeconfig %.160s: %s", of.path, cause);
    }
}

void irx__kube_entry_need(irx__kube_entry of, bool had_memory)
{
    if (!had_memory && !of.error->code) {
        irx__error_set(of.error, IRX_ENOMEM, "out of memory for a kubeconfig");
    }
}

static const char *describe(yyjson_type type)
{
    switch (type) {
    case YYJSON_TYPE_BOOL: return "a boolean";
    case YYJSON_TYPE_NUM: return "a number";
    case YYJSON_TYPE_STR: return "a string";
    case YYJSON_TYPE_ARR: return "a list";
    default: return "a mapping";
    }
}

yyjson_mut_val *irx__kube_entry_expect(irx__kube_entry of, const char *name, yyjson_mut_val *node,
                                       yyjson_type type)
{
    const yyjson_type found = yyjson_mut_get_type(node);
    if (found != type && node && found != YYJSON_TYPE_NULL) {
        const char *advice = type == YYJSON_TYPE_BOOL ? ": write true or false, without quotes"
                             : type == YYJSON_TYPE_STR && !yyjson_mut_is_ctn(node)
                                 ? ": put it in quotes"
                                 : "";
        irx__kube_entry_refuse(of, "%s must be %s, but YAML reads it as %s%s", name, describe(type),
                               describe(found), advice);
    }
    return found == type ? node : NULL;
}

yyjson_mut_val *irx__kube_entry_get(irx__kube_entry of, const char *key, yyjson_type type)
{
    return irx__kube_entry_expect(of, key, yyjson_mut_obj_get(of.node, key), type);
}

const char *irx__kube_entry_text(irx__kube_entry of, const char *key)
{
    const char *text = yyjson_mut_get_str(irx__kube_entry_get(of, key, YYJSON_TYPE_STR));
    return text ? text : "";
}

bool irx__kube_entry_flag(irx__kube_entry of, const char *key)
{
    return yyjson_mut_is_true(irx__kube_entry_get(of, key, YYJSON_TYPE_BOOL));
}

irx__kube_entry irx__kube_entry_mapping(irx__kube_entry of, const char *key)
{
    of.node = irx__kube_entry_get(of, key, YYJSON_TYPE_OBJ);
    return of;
}

irx__kube_entry irx__kube_entry_named(irx__kube_entry of, const char *kind, const char *name)
{
    char plural[16], what[32], shown[IRX__SHOWN_MAX];
    snprintf(plural, sizeof plural, "%ss", kind);
    snprintf(what, sizeof what, "an item of %s", plural);
    irx__kube_entry found = {of.path, NULL, of.error}, item = found;
    yyjson_mut_arr_iter items =
        yyjson_mut_arr_iter_with(irx__kube_entry_get(of, plural, YYJSON_TYPE_ARR));
    for (yyjson_mut_val *node; (node = yyjson_mut_arr_iter_next(&items));) {
        item.node = irx__kube_entry_expect(of, what, node, YYJSON_TYPE_OBJ);
        if (strcmp(irx__kube_entry_text(item, "name"), name) != 0) {
            continue;
        }
        if (found.node) {
            irx__show((irx__span){name, strlen(name)}, shown);
            irx__kube_entry_refuse(of, "two %s are named \"%s\"", plural, shown);
        }
        found = item;
    }
    return found;
}

char *irx__kube_entry_path(irx__kube_entry of, const char *key)
{
    const char *said = irx__kube_entry_text(of, key);
    const int directory =
        irx__path_is_absolute(said) ? 0 : (int)irx__path_directory_length(of.path);
    char *path;
    if (!said[0]) {
        return NULL;
    }
    const bool made = asprintf(&path, "%.*s%s", directory, of.path, said) >= 0;
    irx__kube_entry_need(of, made);
    return made ? path : NULL;
}
