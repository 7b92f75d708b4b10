/* Opens an election with the table of all features. No other file knows them all. */
#include "features/features.h"

#include "features/problems/relay.h"

extern const irx__feature irx__calls_feature, irx__locks_feature, irx__lock_key_feature,
    irx__jobs_feature, irx__work_feature, irx__group_feature, irx__routes_feature,
    irx__relay_feature, irx__adds_feature, irx__placement_feature;

int irx_election_open(irx_election **election, const char *url, const irx_options *options,
                      irx_error *error)
{
    static const irx__feature *const table[IRX__FEATURES_MAX + 1] = {
        [IRX__FEATURE_CALLS] = &irx__calls_feature,
        [IRX__FEATURE_LOCKS] = &irx__locks_feature,
        [IRX__FEATURE_LOCK_KEY] = &irx__lock_key_feature,
        [IRX__FEATURE_JOBS] = &irx__jobs_feature,
        [IRX__FEATURE_PLACEMENT] = &irx__placement_feature,
        [IRX__FEATURE_WORK] = &irx__work_feature,
        [IRX__FEATURE_GROUP] = &irx__group_feature,
        [IRX__FEATURE_ROUTES] = &irx__routes_feature,
        [IRX__FEATURE_RELAY] = &irx__relay_feature,
        [IRX__FEATURE_ADDS] = &irx__adds_feature,
    };
    const int failed = irx__election_open(election, url, options, table, error);
    if (!failed) {
        irx__relay_add(*election);
    }
    return failed;
}
