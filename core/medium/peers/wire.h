/* What peers say to each other, as bytes. Each of these reads or writes, as the wire is: so that both
 * agree by nature. */
#ifndef IRX_PEERS_WIRE_H
#define IRX_PEERS_WIRE_H

#include "medium/majority/voters.h"

#include <stdio.h>

/* An election's name on the wire: its namespace, a tab (which neither may contain), its name. */
enum { IRX__FULL_NAME_SIZE = IRX_NAMESPACE_MAX + 1 + IRX_NAME_MAX + 1 };

void irx__full_name(char full[IRX__FULL_NAME_SIZE], const char *namespace_name, const char *name);

/* Either writes to `to`, or takes from what is left of some bytes. */
typedef struct irx__wire {
    FILE *to;
    const unsigned char *at;
    size_t left;
    bool bad; /* it was no frame of ours, or memory was out */
} irx__wire;

/* Writes what is said after a word; below is one for each that is said by more than one. */
typedef void irx__wire_put(irx__wire *wire, void *what);
irx__wire_put irx__put_id, irx__put_flag, irx__put_name, irx__put_ask, irx__put_reply,
    irx__put_letter;

/* What a frame is, by its first byte. */
typedef enum irx__word {
    IRX__WORD_GREET = 1, /* both: the first frame, and the only one that is never sealed */
    IRX__WORD_EPOCH,     /* a store: under which it is from now on */
    IRX__WORD_ENTER,  /* a member: this is the presence of a process, or (none) asks; comes back */
    IRX__WORD_ASK,    /* a member: an operation */
    IRX__WORD_ANSWER, /* a store: what came of the oldest one that is not answered */
    IRX__WORD_HINT,   /* a store: something changed in an election */
    IRX__WORD_SAY,    /* a member: a message, which the store says to whom it is for */
    IRX__WORD_SAID    /* a store: whether anybody got the oldest one whose sender wants to know */
} irx__word;

/* 0 where there is none, or it is none of these. */
irx__word irx__wire_word(irx__wire *wire, irx__word word);
/* Returns what was written, or read: from 0 to `most`. */
uint64_t irx__wire_number(irx__wire *wire, uint64_t value, uint64_t most);
void irx__wire_version(irx__wire *wire, irx_version *of);
/* A published value; one that is read is malloc'ed. */
void irx__wire_value(irx__wire *wire, void **bytes, size_t *length);
void irx__wire_id(irx__wire *wire, irx_id *id);
/* Up to size - 1 bytes, none of them zero. */
void irx__wire_text(irx__wire *wire, char *text, size_t size);

typedef struct irx__greeting {
    irx_id draw;    /* each connection is sealed by a key of its own */
    bool is_sealed; /* the sender has a secret */
} irx__greeting;

void irx__wire_greeting(irx__wire *wire, irx__greeting *greeting);

/* What a packet begins with. Each stands alone, and may come late, twice, or never. */
typedef struct irx__packet {
    irx__word word;
    irx_id draw;     /* the member's, anew each time that it enters */
    irx_id pass;     /* the store's answer to that; who has it was let in */
    uint64_t number; /* of the question, which its answer repeats */
} irx__packet;

void irx__wire_packet(irx__wire *wire, irx__packet *packet);

/* On host: a question ends with a stamp, and the answer to it or to a greeting with the sealed edition. */
void irx__wire_edition(irx__wire *wire, irx__edition *edition);

typedef struct irx__ask {
    char name[IRX__FULL_NAME_SIZE];
    char label[IRX_LABEL_MAX + 1];
    const void *meta; /* points into the bytes that were read */
    size_t meta_length;
    uint64_t table;    /* digest of the member table that the sender has */
    irx_version value; /* and which published value */
    irx_op op;         /* a value to publish points into the bytes, too */
    uint64_t voters;   /* digest of the sender's list of them; 0: not told */
    uint64_t voter;    /* digest of the sender's own name */
    irx_id store;      /* epoch of the store that the sender keeps; none: it is no voter */
    bool has_stamp;
    irx__stamp stamp;
    bool is_late; /* not on the wire: a repeated or overtaken packet, which is no sign of life */
    int64_t admitted_ns; /* not on the wire: when this store let the sender in */
} irx__ask;

void irx__wire_ask(irx__wire *wire, irx__ask *ask);

typedef struct irx__reply {
    irx_result result;
    char why[IRX_ERROR_TEXT_MAX]; /* where result.error_code is not 0 */
    uint64_t table;               /* digest of the member table; its rows follow if `has_table` */
    bool has_table;
    irx_member *members; /* malloc'ed where they were read, and `metas` likewise */
    size_t member_count;
    char *metas;
    bool has_value; /* the published value follows: the asker has an older one */
    void *value;    /* malloc'ed likewise */
    size_t value_length;
    bool is_twin;    /* refused, as another process has the asker's name */
    bool has_sealed; /* a store adds the edition by itself, as the answer leaves */
    irx__edition sealed;
} irx__reply;

void irx__wire_reply(irx__wire *wire, irx__reply *reply);
void irx__reply_fail(irx__reply *reply, irx_outcome status, const irx_error *why);
void irx__reply_free(irx__reply *reply); /* of one that was read */

/* A message between members. */
typedef struct irx__letter {
    char name[IRX__FULL_NAME_SIZE]; /* of the election */
    irx_id to;                      /* a process; none: all who take part */
    bool wants_to_know;
    const void *bytes; /* points into those that were read */
    size_t length;
} irx__letter;

void irx__wire_letter(irx__wire *wire, irx__letter *letter);
void irx__wire_flag(irx__wire *wire, bool *is);

/* Equal tables have equal digests. */
uint64_t irx__wire_digest(const irx_member *members, size_t count, const char *metas);

#endif
