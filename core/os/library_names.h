/* Where this platform has the optional libraries: names for irx__library_load. */
#ifndef IRX_OS_LIBRARY_NAMES_H
#define IRX_OS_LIBRARY_NAMES_H

const char *irx__library_libssl(void);
const char *irx__library_libpq(void);

#endif
