/* The status page's filter. */
#ifndef IRX_NAME_FILTER_H
#define IRX_NAME_FILTER_H

/* Does the name, as the page shows it, contain `part`? Each character may also be the one at its place in
 * `other_case`, and an ASCII letter may have either case. */
bool irx__name_matches(const char *name, const char *part, const char *other_case);

#endif
