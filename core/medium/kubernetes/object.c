/* Reads and writes fields of Kubernetes objects. It knows nothing of what they mean, and must never
 * drop a field that somebody else wrote. */
#include "medium/kubernetes/object.h"

#include "os/libc.h"

#include <time.h>

static yyjson_val *find(yyjson_val *object, const char *path)
{
    irx__span rest = {path, strlen(path)}, key;
    for (bool more = true; more;) {
        more = irx__span_cut(&rest, ' ', &key);
        object = yyjson_obj_getn(object, key.text, key.length);
    }
    return object;
}

irx__span irx__kube_text(yyjson_val *object, const char *path)
{
    yyjson_val *found = find(object, path);
    return yyjson_is_str(found) ? (irx__span){yyjson_get_str(found), yyjson_get_len(found)}
                                : (irx__span){"", 0};
}

int64_t irx__kube_number(yyjson_val *object, const char *path)
{
    const uint64_t number = yyjson_get_uint(find(object, path));
    return number <= INT32_MAX ? (int64_t)number : 0;
}

/* ---- drafts ---------------------------------------------------------------------------------- */

irx__kube_draft irx__kube_draft_of(yyjson_val *object)
{
    yyjson_mut_doc *document = yyjson_mut_doc_new(NULL);
    yyjson_mut_val *root =
        object ? yyjson_val_mut_copy(document, object) : yyjson_mut_obj(document);
    yyjson_mut_doc_set_root(document, root);
    /* The server keeps these where a request has none. */
    yyjson_mut_obj_remove_key(yyjson_mut_obj_get(root, "metadata"), "managedFields");
    return (irx__kube_draft){document, !root};
}

static void put(irx__kube_draft *draft, const char *path, yyjson_mut_val *value)
{
    yyjson_mut_doc *document = draft->document;
    yyjson_mut_val *parent = yyjson_mut_doc_get_root(document);
    irx__span rest = {path, strlen(path)}, key;
    for (bool more = true; more && !draft->failed;) {
        more = irx__span_cut(&rest, ' ', &key);
        yyjson_mut_val *child = yyjson_mut_obj_getn(parent, key.text, key.length);
        if (!more || !yyjson_mut_is_obj(child)) {
            child = more ? yyjson_mut_obj(document) : value;
            yyjson_mut_obj_remove_keyn(parent, key.text, key.length);
            draft->failed =
                !yyjson_mut_obj_add(parent, yyjson_mut_strn(document, key.text, key.length), child);
        }
        parent = child;
    }
}

void irx__kube_put_text(irx__kube_draft *draft, const char *path, const char *text)
{
    put(draft, path, yyjson_mut_strcpy(draft->document, text));
}

void irx__kube_put_number(irx__kube_draft *draft, const char *path, int64_t number)
{
    put(draft, path, yyjson_mut_sint(draft->document, number));
}

void irx__kube_put_copy(irx__kube_draft *draft, const char *path, yyjson_mut_val *value)
{
    if (value) {
        put(draft, path, yyjson_mut_val_mut_copy(draft->document, value));
    }
}

/* A MicroTime has exactly six decimals. */
void irx__kube_put_time(irx__kube_draft *draft, const char *path, int64_t unix_ns)
{
    const time_t seconds = (time_t)(unix_ns / IRX__KUBE_SECOND_NS);
    struct tm parts;
    char text[48];
    const size_t used =
        strftime(text, sizeof text, "%Y-%m-%dT%H:%M:%S", gmtime_r(&seconds, &parts));
    snprintf(text + used, sizeof text - used, ".%06dZ",
             (int)(unix_ns % IRX__KUBE_SECOND_NS / 1000));
    irx__kube_put_text(draft, path, text);
}

void irx__kube_remove_label(irx__kube_draft *draft, const char *name)
{
    yyjson_mut_val *metadata =
        yyjson_mut_obj_get(yyjson_mut_doc_get_root(draft->document), "metadata");
    yyjson_mut_obj_remove_key(yyjson_mut_obj_get(metadata, "labels"), name);
}

void irx__kube_put_lease(irx__kube_draft *draft, const char *name, const irx__kube_names *names)
{
    irx__kube_put_text(draft, "apiVersion", IRX__KUBE_API);
    irx__kube_put_text(draft, "kind", "Lease");
    irx__kube_put_text(draft, IRX__KUBE_NAME, name);
    irx__kube_put_text(draft, IRX__KUBE_LABEL, names->label);
}

void irx__kube_put_owner(irx__kube_draft *draft, const char *api, const char *kind,
                         const char *name, const char *uid)
{
    const char *fields[] = {"apiVersion", api, "kind", kind, "name", name, "uid", uid};
    if (name[0] && uid[0]) {
        yyjson_mut_val *owners = yyjson_mut_arr(draft->document);
        draft->failed |=
            !yyjson_mut_arr_append(owners, yyjson_mut_obj_with_kv(draft->document, fields, 4));
        irx__kube_put_copy(draft, "metadata ownerReferences", owners);
    }
}

/* A list of one empty entry clears managedFields, and later updates do not bring them back. */
void irx__kube_put_untracked(irx__kube_draft *draft, yyjson_val *object)
{
    yyjson_arr_iter writers = yyjson_arr_iter_with(find(object, "metadata managedFields"));
    for (yyjson_val *writer; (writer = yyjson_arr_iter_next(&writers));) {
        if (!irx__span_is(irx__kube_text(writer, "operation"), "Update")) {
            return;
        }
    }
    if (writers.max > 0) {
        yyjson_mut_val *cleared = yyjson_mut_arr(draft->document);
        draft->failed |= !yyjson_mut_arr_add_obj(draft->document, cleared);
        put(draft, "metadata managedFields", cleared);
    }
}

char *irx__kube_print(irx__kube_draft *draft)
{
    char *text = draft->failed ? NULL : yyjson_mut_write(draft->document, 0, NULL);
    yyjson_mut_doc_free(draft->document);
    return text;
}

char *irx__kube_print_condition(const char *version)
{
    irx__kube_draft draft = irx__kube_draft_of(NULL);
    irx__kube_put_text(&draft, "preconditions resourceVersion", version);
    return irx__kube_print(&draft);
}
