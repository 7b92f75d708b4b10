/* The options of an election as numbers and names, before they meet a medium. */
#ifndef IRX_OPTIONS_H
#define IRX_OPTIONS_H

#include "engine/preference.h"
#include "interrex.h"
#include "interrex_engine.h"
#include "medium/medium.h"

/* Numbered like the words of the option. */
typedef enum irx__profile {
    IRX__PROFILE_DEFAULT = 1,
    IRX__PROFILE_SWIFT,
    IRX__PROFILE_WIDE,
    IRX__PROFILE_STEADY,
    IRX__PROFILE_FAST
} irx__profile;

#define IRX__STEADY_HEARTBEAT_MS 1000
#define IRX__STEADY_LEASE_MS 15000
#define IRX__FAST_HEARTBEAT_MS 300
#define IRX__FAST_LEASE_MS 1500

typedef struct irx__pace {
    int64_t heartbeat_ms;
    int64_t timeout_ms;
} irx__pace;

/* That of an election without options at this medium. */
irx__pace irx__default_pace(const irx_medium_class *medium);

typedef struct irx__settings {
    char name[IRX_NAME_MAX + 1]; /* empty: not given, which open refuses */
    char namespace_name[IRX_NAMESPACE_MAX + 1];
    bool has_namespace; /* it was given, if only as the default */
    char meta[IRX_META_MAX + 1];
    char label[IRX_LABEL_MAX + 1]; /* empty: host:pid, filled in by open */
    int64_t heartbeat_ms;          /* 0: the profile's */
    int64_t timeout_ms;            /* 0: the profile's */
    int64_t probe_ms;
    int64_t stall_limit_ms;
    int64_t drain_limit_ms;
    int64_t start_timeout_ms; /* 0: none */
    uint32_t drift_ppm;
    uint32_t max_members;
    int32_t priority;
    int successor; /* 1: oldest, 2: newest */
    bool preempt;
    int protocol; /* irx_protocol */
    int takeover; /* irx_takeover; 0: fast where the medium has presence and no voters */
    int profile;  /* irx__profile, as it was given: see irx__profile_of */
    bool candidate;
    bool hidden;
    bool ephemeral;
    bool create_table;
    bool store_job_errors;
    bool pulse_on_call;
    irx__access access;
} irx__settings;

struct irx_options {
    irx__settings settings;
    irx_error error; /* the first one; code 0: none */
};

/* A row of the table in option_table.c. */
typedef struct irx__option_row {
    irx_option option;
    size_t offset; /* of what it sets, in irx__settings */
} irx__option_row;

irx__preference irx__settings_preference(const irx__settings *settings);

/* Every option at its default. */
void irx__settings_init(irx__settings *settings);

/* Reads `value` into the setting of this key, or fails with the option, the value and the rule in
 * *error. */
int irx__option_apply(irx__settings *settings, const char *key, const char *value,
                      irx_error *error);

/* option_values.c: as above, for the option of this row. */
int irx__option_read(irx__settings *settings, const irx__option_row *row, const char *value,
                     irx_error *error);

/* The profile that applies, which is never the default one. */
irx__profile irx__profile_of(const irx__settings *settings, const irx_medium_class *medium);

/* The heartbeat and the timeout that apply. */
irx__pace irx__pace_of(const irx__settings *settings, const irx_medium_class *medium);

/* The URL that was given, or else $INTERREX_URL. Null, with *error, if there is neither. */
const char *irx__choose_url(const char *given, irx_error *error);

/* Takes the namespace from $INTERREX_NAMESPACE, unless one was given. */
int irx__inherit_namespace(irx__settings *settings, irx_error *error);
/* Refuses a URL whose key prefix seems to keep elections apart, unless a namespace does that. */
int irx__options_check_url(const irx__settings *settings, const irx_url *url, irx_error *error);

/* Brings the settings together with what the medium can do, and has the engine check the whole. */
int irx__options_resolve(const irx__settings *settings, const irx_medium_class *medium,
                         irx_engine_options *options, irx_error *error);

/* True, with a warning, where a setting that selects the election has quotes or whitespace that were
 * probably not meant. `directory` is that of local:, else null. */
bool irx__options_doubt(const irx__settings *settings, const char *directory, irx_error *warning);

/* host:pid, or as much of it as fits. */
void irx__default_label(char label[IRX_LABEL_MAX + 1]);

#endif
