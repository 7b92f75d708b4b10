/* See os/library.h. */
#include "os/library.h"
