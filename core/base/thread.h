/* See os/thread.h. */
#include "os/thread.h"
