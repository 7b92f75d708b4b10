/* Builds a JSON tree from libyaml's events. Aliases, merge keys, repeated keys and the types of plain
 * scalars follow kubectl's YAML library, even where that departs from the specification: both must
 * select the same namespace. It must never quote the text, which holds secrets. */
#include "medium/kubernetes/yaml_tree.h"

#include "base/base64.h"
#include "base/error.h"

#include <libyaml/yaml.h>
#include <math.h>

/* Aliases can expand a small file without bound, so the size of the tree is limited. */
enum { DEPTH_MAX = 100, TREE_BYTES_MAX = 64 << 20 };

#define TAG "tag:yaml.org,2002:"
#define DIGITS "0123456789"

typedef struct reader {
    yaml_parser_t parser;
    yaml_event_t event;
    yyjson_mut_doc *document;
    yyjson_mut_val *anchors; /* an object: each name has an array of its one node */
    size_t bytes;
    const char *problem;
} reader;

static yyjson_mut_val *refuse(reader *r, const char *problem)
{
    r->problem = r->problem ? r->problem : problem;
    return NULL;
}

static bool advance(reader *r)
{
    if (r->problem) {
        return false; /* the event stays, for its line */
    }
    yaml_event_delete(&r->event);
    if (!yaml_parser_parse(&r->parser, &r->event)) {
        refuse(r, r->parser.problem ? r->parser.problem : "out of memory");
    }
    return !r->problem;
}

/* Accounts for a new node, which is null if memory ran out. */
static yyjson_mut_val *admit(reader *r, yyjson_mut_val *node, int depth)
{
    r->bytes += sizeof *node + yyjson_mut_get_len(node);
    return !node                       ? refuse(r, "out of memory")
           : depth > DEPTH_MAX         ? refuse(r, "nested more than 100 levels deep")
           : r->bytes > TREE_BYTES_MAX ? refuse(r, "larger than 64 MiB with its aliases expanded")
                                       : node;
}

char *irx__yaml_decode(const char *letters)
{
    char *joined = calloc(2, strlen(letters) + 1);
    size_t count = 0, length;
    for (; joined && *letters; letters++) {
        if (*letters != '\n' && *letters != '\r') {
            joined[count++] = *letters;
        }
    }
    char *bytes = joined ? joined + count + 1 : NULL;
    const bool is_text =
        bytes && irx__base64_decode(joined, bytes, count, &length) && strlen(bytes) == length;
    char *text = is_text ? strdup(bytes) : NULL;
    free(joined);
    return text;
}

/* ---- scalars --------------------------------------------------------------------------------- */

/* Each of the `words` has a space on both sides. */
static bool is_among(const char *text, const char *words)
{
    char word[16];
    return !strchr(text, ' ') && snprintf(word, sizeof word, " %s ", text) < (int)sizeof word &&
           strstr(words, word);
}

static bool consists_of(const char *text, const char *letters)
{
    return text[0] && !text[strspn(text, letters)];
}

static bool is_decimal(const char *text)
{
    const size_t whole = strspn(text, DIGITS);
    const size_t fraction = text[whole] == '.' ? strspn(text + whole + 1, DIGITS) : 0;
    const char *rest = text + whole + (text[whole] == '.') + fraction;
    if (whole + fraction == 0 || (*rest != 'e' && *rest != 'E')) {
        return whole + fraction > 0 && !*rest;
    }
    return consists_of(rest + 1 + (rest[1] == '+' || rest[1] == '-'), DIGITS);
}

/* What overflows stays a string, as a token of hexadecimal digits may. */
static bool is_number(const char *text)
{
    char bare[320] = "";
    size_t length = 0;
    if (!strchr(DIGITS "+-.", text[0]) || strlen(text) >= sizeof bare) {
        return false;
    }
    for (text += *text == '+' || *text == '-'; *text; text++) {
        if (*text != '_') {
            bare[length++] = *text;
        }
    }
    switch (bare[0] == '0' ? bare[1] | 0x20 : 0) {
    case 'x': return length <= 18 && consists_of(bare + 2, DIGITS "abcdefABCDEF");
    case 'o': return length <= 23 && consists_of(bare + 2, "01234567");
    case 'b': return length <= 66 && consists_of(bare + 2, "01");
    default:
        return is_among(bare, " .inf .Inf .INF .nan .NaN .NAN ") ||
               (is_decimal(bare) && !isinf(strtod(bare, NULL)));
    }
}

/* A number in a notation that JSON lacks becomes NaN, which cannot be written out. */
static yyjson_mut_val *number(yyjson_mut_doc *document, const char *text)
{
    yyjson_doc *json = yyjson_read(text, strlen(text), 0);
    yyjson_mut_val *node = json ? yyjson_val_mut_copy(document, yyjson_doc_get_root(json))
                                : yyjson_mut_real(document, NAN);
    yyjson_doc_free(json);
    return node;
}

static yyjson_mut_val *resolve(yyjson_mut_doc *document, const char *text)
{
    if (!text[0] || is_among(text, " ~ null Null NULL ")) {
        return yyjson_mut_null(document);
    }
    const bool is_true = is_among(text, " y Y yes Yes YES on On ON true True TRUE ");
    if (is_true || is_among(text, " n N no No NO off Off OFF false False FALSE ")) {
        return yyjson_mut_bool(document, is_true);
    }
    return is_number(text) ? number(document, text) : yyjson_mut_strcpy(document, text);
}

static yyjson_mut_val *read_scalar(reader *r)
{
    const char *text = (const char *)r->event.data.scalar.value;
    const char *tag = (const char *)r->event.data.scalar.tag;
    const char *type = tag && strncmp(tag, TAG, strlen(TAG)) == 0 ? tag + strlen(TAG) : "";
    if (strlen(text) != r->event.data.scalar.length) {
        return refuse(r, "a string contains a zero byte");
    }
    if (!tag && r->event.data.scalar.style == YAML_PLAIN_SCALAR_STYLE) {
        return resolve(r->document, text);
    }
    if (!tag || is_among(type, " str merge ")) {
        return yyjson_mut_strcpy(r->document, text);
    }
    if (strcmp(type, "binary") == 0) {
        char *bytes = irx__yaml_decode(text);
        yyjson_mut_val *node = yyjson_mut_strcpy(r->document, bytes);
        free(bytes);
        return node ? node : refuse(r, "a !!binary value is not text in base64");
    }
    yyjson_mut_val *node = resolve(r->document, text);
    const char *fitting = yyjson_mut_is_null(node)   ? " null "
                          : yyjson_mut_is_bool(node) ? " bool "
                          : yyjson_mut_is_num(node)  ? " int float "
                                                     : "";
    return is_among(type, fitting) ? node : refuse(r, "a tag is unknown or does not fit its value");
}

/* ---- collections ----------------------------------------------------------------------------- */

/* The last of two equal keys wins. */
static void put(reader *r, yyjson_mut_val *object, const char *key, yyjson_mut_val *value)
{
    yyjson_mut_obj_remove_key(object, key);
    if (!yyjson_mut_obj_add(object, admit(r, yyjson_mut_strcpy(r->document, key), 0), value)) {
        refuse(r, "out of memory");
    }
}

static yyjson_mut_val *copy(reader *r, yyjson_mut_val *node, int depth);

static void copy_pairs(reader *r, yyjson_mut_val *to, yyjson_mut_val *from, int depth)
{
    yyjson_mut_obj_iter pairs = yyjson_mut_obj_iter_with(from);
    for (yyjson_mut_val *key; !r->problem && (key = yyjson_mut_obj_iter_next(&pairs));) {
        put(r, to, yyjson_mut_get_str(key), copy(r, yyjson_mut_obj_iter_get_val(key), depth + 1));
    }
}

static yyjson_mut_val *copy(reader *r, yyjson_mut_val *node, int depth)
{
    yyjson_mut_val *made =
        admit(r,
              yyjson_mut_is_obj(node)   ? yyjson_mut_obj(r->document)
              : yyjson_mut_is_arr(node) ? yyjson_mut_arr(r->document)
                                        : yyjson_mut_val_mut_copy(r->document, node),
              depth);
    yyjson_mut_arr_iter items = yyjson_mut_arr_iter_with(node);
    for (yyjson_mut_val *item; !r->problem && (item = yyjson_mut_arr_iter_next(&items));) {
        yyjson_mut_arr_append(made, copy(r, item, depth + 1));
    }
    copy_pairs(r, made, node, depth);
    return made;
}

/* Of a list the first mapping wins. For kubectl a merge also overrides the keys written above it. */
static void merge(reader *r, yyjson_mut_val *object, yyjson_mut_val *source, int depth)
{
    const bool is_list = yyjson_mut_is_arr(source);
    for (size_t i = is_list ? yyjson_mut_arr_size(source) : 1; !r->problem && i-- > 0;) {
        yyjson_mut_val *from = is_list ? yyjson_mut_arr_get(source, i) : source;
        if (!yyjson_mut_is_obj(from)) {
            refuse(r, "<< needs a mapping or a list of mappings");
        }
        copy_pairs(r, object, from, depth);
    }
}

static bool is_merge_key(const yaml_event_t *event)
{
    if (event->type != YAML_SCALAR_EVENT ||
        strcmp((const char *)event->data.scalar.value, "<<") != 0) {
        return false;
    }
    const char *tag = (const char *)event->data.scalar.tag;
    return tag ? strcmp(tag, TAG "merge") == 0 : event->data.scalar.plain_implicit;
}

static yyjson_mut_val *read_node(reader *r, int depth);

static void read_pair(reader *r, yyjson_mut_val *object, int depth)
{
    const bool merges = is_merge_key(&r->event);
    yyjson_mut_val *key = read_node(r, depth + 1);
    if (yyjson_mut_is_ctn(key)) {
        refuse(r, "a key is a list or a mapping: is this a template that was not filled in?");
    }
    yyjson_mut_val *value = advance(r) ? read_node(r, depth + 1) : NULL;
    if (merges) {
        merge(r, object, value, depth);
    } else if (value && yyjson_mut_is_str(key)) { /* no setting has a key of another type */
        put(r, object, yyjson_mut_get_str(key), value);
    }
}

/* The array stays empty until the node is complete, which exposes an alias within its own anchor. */
static yyjson_mut_val *open_anchor(reader *r, const yaml_char_t *name)
{
    yyjson_mut_val *slot = name ? yyjson_mut_arr(r->document) : NULL;
    if (name) {
        put(r, r->anchors, (const char *)name, slot);
    }
    return slot;
}

static yyjson_mut_val *read_alias(reader *r, int depth)
{
    yyjson_mut_val *slot = yyjson_mut_obj_get(r->anchors, (const char *)r->event.data.alias.anchor);
    yyjson_mut_val *node = yyjson_mut_arr_get_first(slot);
    return node ? copy(r, node, depth)
                : refuse(r, slot ? "an anchor contains itself" : "an alias has no anchor above it");
}

/* Reads from the current event to the last one of its node. Null if there is a problem. */
static yyjson_mut_val *read_node(reader *r, int depth)
{
    yyjson_mut_val *slot, *node;
    if (r->event.type == YAML_ALIAS_EVENT) {
        return read_alias(r, depth);
    }
    if (r->event.type == YAML_SCALAR_EVENT) {
        slot = open_anchor(r, r->event.data.scalar.anchor);
        node = admit(r, read_scalar(r), depth);
    } else if (r->event.type == YAML_SEQUENCE_START_EVENT) {
        slot = open_anchor(r, r->event.data.sequence_start.anchor);
        node = admit(r, yyjson_mut_arr(r->document), depth);
        while (advance(r) && r->event.type != YAML_SEQUENCE_END_EVENT) {
            yyjson_mut_arr_append(node, read_node(r, depth + 1));
        }
    } else {
        slot = open_anchor(r, r->event.data.mapping_start.anchor);
        node = admit(r, yyjson_mut_obj(r->document), depth);
        while (advance(r) && r->event.type != YAML_MAPPING_END_EVENT) {
            read_pair(r, node, depth);
        }
    }
    if (slot && !r->problem) { /* a copy, since a node can be in one collection only */
        yyjson_mut_arr_append(slot, copy(r, node, depth));
    }
    return r->problem ? NULL : node;
}

/* Reads the stream, or without one the text. */
static yyjson_mut_doc *read_document(FILE *stream, const char *text, size_t length,
                                     irx_error *error)
{
    reader r = {.document = yyjson_mut_doc_new(NULL)};
    r.anchors = yyjson_mut_obj(r.document);
    if (!r.anchors || !yaml_parser_initialize(&r.parser)) {
        yyjson_mut_doc_free(r.document);
        irx__error_set(error, IRX_ENOMEM, "out of memory");
        return NULL;
    }
    if (stream) {
        yaml_parser_set_input_file(&r.parser, stream);
    } else {
        yaml_parser_set_input_string(&r.parser, (const unsigned char *)text, length);
    }
    advance(&r); /* the start of the stream */
    if (advance(&r) && r.event.type == YAML_DOCUMENT_START_EVENT && advance(&r)) {
        yyjson_mut_doc_set_root(r.document, read_node(&r, 0));
        advance(&r); /* the end of the document */
    }
    if (r.parser.error == YAML_READER_ERROR) {
        irx__error_set(error, IRX_ECONFIG, "byte %zu: %s", r.parser.problem_offset, r.problem);
    } else if (r.problem) {
        const yaml_mark_t *at = r.parser.error ? &r.parser.problem_mark : &r.event.start_mark;
        irx__error_set(error, IRX_ECONFIG, "line %zu: %s", at->line + 1, r.problem);
    }
    yaml_event_delete(&r.event);
    yaml_parser_delete(&r.parser);
    if (r.problem) {
        yyjson_mut_doc_free(r.document);
        return NULL;
    }
    return r.document;
}

yyjson_mut_doc *irx__yaml_read(FILE *stream, irx_error *error)
{
    return read_document(stream, NULL, 0, error);
}

yyjson_mut_doc *irx__yaml_read_text(const char *text, size_t length, irx_error *error)
{
    return read_document(NULL, length > 0 ? text : "", length, error);
}
