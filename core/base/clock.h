/* See os/clock.h. */
#include "os/clock.h"
