/* YAML as kubectl reads it: the first document, converted to JSON's types. */
#ifndef IRX_KUBE_YAML_TREE_H
#define IRX_KUBE_YAML_TREE_H

#include "interrex_types.h"

#include <stdio.h>
#include <yyjson/yyjson.h>

/* Returns a document for the caller to free, without a root if the stream is empty. Otherwise null,
 * with the line and the cause in *error, which quotes none of the text. */
yyjson_mut_doc *irx__yaml_read(FILE *stream, irx_error *error);
/* The same for text in memory. */
yyjson_mut_doc *irx__yaml_read_text(const char *text, size_t length, irx_error *error);

/* Decodes base64 that may span lines into a string for the caller to free. Null if it is not base64,
 * if it encodes a zero byte, or without memory. */
char *irx__yaml_decode(const char *letters);

#endif
