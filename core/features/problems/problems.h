/* The problems of an election, from what this process has received. From any thread; nothing here asks the
 * store, or counts as a candidate's sign of life. */
#ifndef IRX_PROBLEMS_H
#define IRX_PROBLEMS_H

#include "features/problems/problem_list.h"
#include "runtime/options.h"

/* What the texts of problems may hold. */
typedef enum irx__disclosure {
    IRX__PUBLIC,  /* no error message, and ids in the place of members' labels */
    IRX__DETAILS, /* those too */
    IRX__WITH_URL /* and the store's masked URL in each command */
} irx__disclosure;

/* `url` is masked, or null. The result points into both arguments. */
irx__command_place irx__command_place_of(const irx__settings *settings, const char *url);
/* The sorted list, with the feeds that this process runs or observes. To be freed. */
irx__problems irx__problems_of(irx_election *election, irx__disclosure disclosure);
/* The same, and adds the jobs and feeds that the application has removed to `removed`. */
irx__problems irx__problems_and_removed(irx_election *election, irx__disclosure disclosure,
                                        irx__problems *removed);
/* Only those of this handle, which may be a feed's. The caller holds the runtime's lock. */
irx__problems irx__problems_of_handle(irx_election *election);
/* Those of a partition's jobs, if this handle owns it. */
irx__problems irx__problems_of_partition(irx_election *election);

#endif
